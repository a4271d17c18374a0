import { useState } from 'preact/hooks'
import type { ClusterHealth, Risk } from '../../../cluster-health/shared/health.ts'
import { texts } from '../text/texts.ts'
import { Button } from './controls.tsx'
import { ToDo } from './incidents.tsx'
import { Card } from './layout.tsx'

const words = { atRisk: 'At risk', accepted: 'Accepted' }
const entriesAtFirst = 4

export function Risks({ risks = [] }: { risks?: Risk[] }) {
  const [count, setCount] = useState(entriesAtFirst)
  const openFirst = risks.toSorted((a, b) => Number(a.accepted) - Number(b.accepted))
  return risks.length === 0 ? null : (
    <Card title={words.atRisk}>
      <ul class="list">
        {openFirst.slice(0, count).map(({ id, text, remedy, accepted }) => (
          <li key={id} class={`problem ${accepted ? 'quiet' : 'warn'}`}>
            <p>{text}</p>
            {!accepted && <ToDo remedy={remedy} />}
            <p class="muted">{accepted ? `${id} · ${words.accepted}` : id}</p>
          </li>
        ))}
        {risks.length > count && (
          <li>
            <Button act={() => setCount(count + 50)}>{texts.common.more(risks.length - count)}</Button>
          </li>
        )}
      </ul>
    </Card>
  )
}

/** The overview's headline if nothing is broken, but not all is well. */
export function caveatOf(health?: ClusterHealth): { tone: 'bad' | 'warn'; text: string } | undefined {
  if (health?.losses?.length) return { tone: 'bad', text: 'Nothing is broken now, but data may have been lost' }
  const isAtRisk = health?.risks?.some(({ accepted }) => !accepted)
  return isAtRisk ? { tone: 'warn', text: 'Nothing is broken, but there are risks' } : undefined
}
