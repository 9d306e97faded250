sources = files('causes.c', 'chart.c', 'csv.c', 'deliveries.c', 'diagram.c', 'diagram_arrows.c',
  'diagram_departures.c', 'diagram_events.c', 'diagram_exchanges.c', 'diagram_faults.c',
  'diagram_lack.c', 'diagram_statements.c', 'diagram_time.c', 'graphviz.c', 'lack.c',
  'perfetto.c', 'shiviz.c', 'svg.c', 'writer.c')
