sources = files('hand_asked.c', 'hand_driver.c', 'hand_guests.c', 'hand_home.c', 'hand_status.c',
  'hand_talk.c', 'hand_up.c')
