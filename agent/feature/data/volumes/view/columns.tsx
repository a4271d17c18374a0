import { Age, Badge, type Column, Meter } from '../../../operations/dashboard/browser/view-api.ts'
import { type DeletedSummary, pvcText, type VolumeSummary } from '../shared/summary.ts'
import { copyText, remainingText, usageText } from '../shared/text.ts'

const states = {
  ready: ['Ready', 'good'],
  creating: ['Creating', 'moving'],
  moving: ['Moving', 'moving'],
  degraded: ['Degraded', 'warn'],
  unavailable: ['Unavailable', 'bad'],
  retained: ['Retained', 'quiet'],
  unknown: ['Unknown', 'quiet'],
} as const

function usage(volume: VolumeSummary) {
  const share = volume.usedBytes === undefined ? undefined : volume.usedBytes / (volume.usableBytes ?? volume.sizeBytes)
  return (
    <Meter share={share} tone={(share ?? 0) > 0.9 ? 'warn' : 'moving'}>
      {usageText(volume).replace('/', ' / ')}
    </Meter>
  )
}

/** A row has room for two lines. */
function copies({ copies: all, mode }: VolumeSummary) {
  const [first, ...others] = all.map(copyText)
  if (!first) return <span class="muted">{mode === 'external' ? '–' : 'none'}</span>
  const percent = all.find(({ transfer }) => transfer)?.transfer?.percent
  return (
    <div title={all.map(copyText).join('\n')}>
      <Meter share={percent === undefined ? undefined : percent / 100} tone="moving">
        <div>{first}</div>
        {others.join(', ')}
      </Meter>
    </div>
  )
}

export const volumeColumns: Column<VolumeSummary>[] = [
  { title: 'PVC', width: 22, value: (volume) => (volume.pvc ? pvcText(volume) : volume.name) },
  { title: 'Class', width: 12, value: ({ storageClass, mode }) => storageClass || mode, isMinor: true },
  {
    title: 'Status',
    width: 16,
    value: ({ state }) => state,
    show: ({ state }) => <Badge tone={states[state][1]}>{states[state][0]}</Badge>,
  },
  { title: 'Usage', width: 17, value: ({ usedBytes = 0 }) => usedBytes, show: usage },
  {
    title: 'Primary',
    width: 12,
    value: ({ primary = '–', movingTo }) => (movingTo ? `${primary} → ${movingTo}` : primary),
    isMinor: true,
  },
  { title: 'Copies', width: 30, value: (volume) => volume.copies.map(copyText).join(' '), show: copies, isMinor: true },
  {
    title: 'Last backup',
    width: 13,
    value: ({ lastBackup = '' }) => Date.parse(lastBackup) || 0,
    show: ({ lastBackup }) => (lastBackup ? <Age time={lastBackup} /> : <span class="muted">never</span>),
    isMinor: true,
  },
]

export const trashColumns: Column<DeletedSummary>[] = [
  { title: 'PVC', width: 22, value: pvcText },
  { title: 'Class', width: 12, value: ({ mode }) => mode, isMinor: true },
  { title: 'Volume', width: 30, value: ({ name }) => name, isMinor: true },
  { title: 'Nodes', width: 18, value: ({ nodes }) => nodes.join(', '), isMinor: true },
  {
    title: 'Deleted',
    width: 12,
    value: ({ deletedAt = '' }) => Date.parse(deletedAt) || 0,
    show: ({ deletedAt }) => <Age time={deletedAt} />,
    isMinor: true,
  },
  {
    title: 'Expires in',
    width: 13,
    value: ({ remainingMs }) => remainingMs,
    show: ({ remainingMs }) => remainingText(remainingMs),
    isMinor: true,
  },
]
