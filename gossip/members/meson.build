sources = files('absence.c', 'cuts.c', 'former.c', 'holdings.c', 'lacks.c', 'members.c', 'nat.c',
  'presence.c', 'renewals.c', 'report_rounds.c', 'revocations.c', 'route.c', 'short_token.c',
  'standing.c', 'symptoms.c', 'taken_back.c')
