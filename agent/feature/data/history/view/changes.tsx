import { Badge, Diff, linkToObject } from '../../../operations/dashboard/browser/view-api.ts'
import type { ObjectDiff, ObjectName } from '../shared/kinds.ts'
import { words } from './texts.ts'

const tones = { created: 'good', changed: 'moving', deleted: 'bad' } as const

export const nameText = ({ resource, namespace, name }: ObjectName): string =>
  `${resource} ${namespace ? `${namespace}/` : ''}${name}`

export function Changes({ changes }: { changes: ObjectDiff[] }) {
  return changes.map((diff) => (
    <div key={nameText(diff)} class="stack">
      <div class="row">
        <Badge tone={tones[diff.change]}>{words.changes[diff.change]}</Badge>
        <a href={linkToObject(diff.resource, diff)}>{nameText(diff)}</a>
        <small>{diff.note}</small>
      </div>
      {diff.lines.length > 0 && <Diff lines={diff.lines} />}
    </div>
  ))
}
