import { useState } from 'preact/hooks'
import { useCollection } from '../cluster/collection.ts'
import { discover, type Kind, servedKinds } from '../cluster/kinds.ts'
import { useLive, useResponse } from '../state/live.ts'
import { chosenNamespace, linkTo } from '../state/route.ts'
import { matcher, numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Check, Search } from '../widget/controls.tsx'
import { Events } from '../widget/events.tsx'
import { Card, Empty, Failure, Heading } from '../widget/layout.tsx'
import { ServerTable } from '../widget/server-table.tsx'

export const namesOf = ({ kind, id, shortNames = [] }: Kind): string => [kind, id, ...shortNames].join(' ')

/** Every kind that is served, by its group. */
export function Kinds() {
  const { error } = useResponse(discover, [])
  const [filter, setFilter] = useState('')
  const kinds = useLive(servedKinds).filter((kind) => matcher(filter)(namesOf(kind)))
  return (
    <>
      <Heading title={texts.views.kinds}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
      </Heading>
      <Failure error={error} />
      {kinds.length === 0 && <Empty isLoading={filter === ''}>{texts.common.noMatch}</Empty>}
      <div class="groups">
        {[...Map.groupBy(kinds, ({ group }) => group)].map(([group, own]) => (
          <Card key={group} title={group || texts.kinds.core}>
            {own.map(({ id, kind }) => (
              <a key={id} href={linkTo('list', id)}>
                {kind}
              </a>
            ))}
          </Card>
        ))}
      </div>
    </>
  )
}

/** Events are read newest first and by their messages, which a table would cut. */
export function EventList() {
  const [filter, setFilter] = useState('')
  return (
    <>
      <Heading title={texts.oftenUsed.events}>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
      </Heading>
      <Card>
        <Events of={{ namespace: useLive(chosenNamespace) }} count={200} filter={filter} withObject />
      </Card>
    </>
  )
}

export function KindList({ kind }: { kind: Kind }) {
  const namespace = useLive(chosenNamespace)
  const [filter, setFilter] = useState('')
  const [isWide, setWide] = useState(false)
  const list = useCollection(kind, { namespace, asTable: true })
  const title = (texts.oftenUsed as Record<string, string>)[kind.id] ?? kind.kind
  return (
    <>
      <Heading title={title}>
        <span class="muted">{texts.kinds.count(numberText(list.rows.length), list.isLoading)}</span>
        <span class="minor">
          <Check label={texts.kinds.wide} value={isWide} set={setWide} />
        </span>
        <Search label={texts.common.filter} value={filter} set={setFilter} />
      </Heading>
      <Card>
        <ServerTable {...{ kind, list, filter, isWide }} withNamespace={namespace === ''} />
      </Card>
    </>
  )
}
