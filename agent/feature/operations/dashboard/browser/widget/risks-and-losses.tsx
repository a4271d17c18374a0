import { useState } from 'preact/hooks'
import type { ClusterHealth, Loss, Risk } from '../../../cluster-health/shared/health.ts'
import { texts } from '../text/texts.ts'
import { Button } from './controls.tsx'
import { incidentTexts } from './incidents.tsx'
import { Card } from './layout.tsx'

const words = { lost: 'Lost', atRisk: 'At risk', accepted: 'Accepted' }
const entriesAtFirst = 4

const isAccepted = (entry: Risk | Loss): boolean => 'accepted' in entry && entry.accepted

function Entries({ title, tone, entries }: { title: string; tone: string; entries: (Risk | Loss)[] }) {
  const [count, setCount] = useState(entriesAtFirst)
  return entries.length === 0 ? null : (
    <Card title={title}>
      <ul class="list">
        {entries.slice(0, count).map((entry) => (
          <li key={entry.id} class={`problem ${isAccepted(entry) ? 'quiet' : tone}`}>
            <p>{entry.text}</p>
            {!isAccepted(entry) && (
              <p>
                <b>{incidentTexts.toDo}</b> {entry.remedy}
              </p>
            )}
            <p class="muted">{isAccepted(entry) ? `${entry.id} · ${words.accepted}` : entry.id}</p>
          </li>
        ))}
        {entries.length > count && (
          <li>
            <Button act={() => setCount(count + 50)}>{texts.common.more(entries.length - count)}</Button>
          </li>
        )}
      </ul>
    </Card>
  )
}

export function RisksAndLosses({ health }: { health?: ClusterHealth }) {
  const { losses = [], risks = [] } = health ?? {}
  const openFirst = [...risks].sort((a, b) => Number(a.accepted) - Number(b.accepted))
  return (
    <>
      <Entries title={words.lost} tone="bad" entries={losses} />
      <Entries title={words.atRisk} tone="warn" entries={openFirst} />
    </>
  )
}

/** The overview's headline if nothing is broken, but not all is well. */
export function caveatOf(health?: ClusterHealth): { tone: 'bad' | 'warn'; text: string } | undefined {
  if (health?.losses?.length) return { tone: 'bad', text: 'Nothing is broken now, but data may have been lost' }
  const isAtRisk = health?.risks?.some(({ accepted }) => !accepted)
  return isAtRisk ? { tone: 'warn', text: 'Nothing is broken, but there are risks' } : undefined
}
