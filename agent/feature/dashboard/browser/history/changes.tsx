import type { ObjectDiff, ObjectName } from '../../../history/index.ts'
import { linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Diff } from '../widget/diff.tsx'
import { Badge } from '../widget/indicators.tsx'

const tones = { created: 'good', changed: 'moving', deleted: 'bad' } as const

export const nameText = ({ resource, namespace, name }: ObjectName): string =>
  `${resource} ${namespace ? `${namespace}/` : ''}${name}`

export function Changes({ changes }: { changes: ObjectDiff[] }) {
  return changes.map((diff) => (
    <div key={nameText(diff)} class="stack">
      <div class="row">
        <Badge tone={tones[diff.change]}>{texts.history.changes[diff.change]}</Badge>
        <a href={linkToObject(diff.resource, diff)}>{nameText(diff)}</a>
        <small>{diff.note}</small>
      </div>
      {diff.lines.length > 0 && <Diff lines={diff.lines} />}
    </div>
  ))
}
