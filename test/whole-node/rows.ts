/** The benchmark's rows, and the table that compares the two sides. */
import { median } from '../../mesh/consensus/median.ts'

/** Each row's scene, unit and title. For `Gbit/s` and `1/s`, more is better. */
export const rows = {
  ready: ['begin', 's', 'Empty directory to node Ready'],
  first: ['begin', 's', 'The same to a first answer, with the pull'],
  running: ['single', 's', 'One pod: create to Running'],
  answer: ['single', 's', 'The same to an answer through its Service'],
  gone: ['single', 's', 'One pod: delete to gone'],
  slow05: ['slow', 's', 'Probed pod that listens after 0.5 s: Ready'],
  slow3: ['slow', 's', 'The same after 3 s'],
  job: ['job', 's', 'Job: create to Complete'],
  first30: ['many', 's', '30 probed pods: the first is Running'],
  running30: ['many', 's', 'All are Running'],
  ready30: ['many', 's', 'All are Ready'],
  cpu30: ['many', 's', 'CPU time until all are Running'],
  dns30: ['many', 'ms', 'Slowest DNS answer meanwhile'],
  configmap: ['idle', 's', 'ConfigMap change until the pod sees it'],
  'idle-cpu': ['idle', '% core', 'Idle with 30 pods: CPU of system processes'],
  'idle-pss': ['idle', 'MB', 'Their memory (PSS)'],
  'idle-disk': ['idle', 'MB/day', 'Disk writes'],
  exec: ['exec', 's', 'kubectl exec true'],
  tcp: ['tcp', 'Gbit/s', 'Pod to Service, one TCP flow'],
  dns: ['dns', '1/s', 'DNS answers for a Service'],
  rolling: ['rolling', 's', 'Rolling update of 10 probed pods'],
  'rolling-failed': ['rolling', 'count', 'Failed requests meanwhile, at 20 a second'],
  'power-first': ['power', 's', 'Power cut: start to a first answer'],
  power: ['power', 's', 'The same until 10 pods answer'],
  namespace: ['namespace', 's', 'Delete a namespace with 11 pods'],
} as const

export type Row = keyof typeof rows
export type Scene = (typeof rows)[Row][0]
export type Side = 'stock' | 'skein'
/** One value for each round. */
export type Results = Record<Side, Partial<Record<Row, number[]>>>

export const figure = (value: number): string => String(value >= 100 ? Math.round(value) : Number(value.toPrecision(3)))

/** A Markdown table of medians and ranges, and then the line of ratios. */
export function report({ skein, stock }: Results): string {
  const cell = (values?: number[]): string =>
    values ? `${figure(median(values)!)} (${figure(Math.min(...values))} to ${figure(Math.max(...values))})` : '-'
  const lines = ['| Median (range) | Unit | Skein | Stock | Ratio |', '| - | - | - | - | - |']
  const summary: string[] = []
  for (const [row, [, unit, title]] of Object.entries(rows) as [Row, (typeof rows)[Row]][]) {
    const [ours, theirs] = [median(skein[row] ?? []), median(stock[row] ?? [])]
    if (ours === undefined && theirs === undefined) continue
    const ratio = ours !== undefined && theirs ? (ours / theirs).toPrecision(2) : '-'
    lines.push(`| ${title} | ${unit} | ${cell(skein[row])} | ${cell(stock[row])} | ${ratio} |`)
    summary.push(`${row} ${ratio}`)
  }
  return `${lines.join('\n')}\nwhole-node: ${summary.join(', ')}`
}
