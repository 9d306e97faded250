sources = files('advice.c', 'causes.c', 'health.c', 'members.c', 'names.c', 'problems.c',
  'revocations.c', 'shortage.c', 'stolen.c', 'subject.c', 'verdict.c')
