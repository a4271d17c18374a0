import { type Amounts, type Rollout, rolloutTones, type Tone } from '../../model/workload.ts'
import { clusterNowMs } from '../cluster/streams.ts'
import { useLive } from '../state/live.ts'
import { ageText, amountText, momentText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import type { Parent } from './layout.tsx'

export const Badge = ({ tone, children }: Parent<{ tone: Tone }>) => <span class={`badge ${tone}`}>{children}</span>

export const RolloutBadge = ({ state }: Rollout) => <Badge tone={rolloutTones[state]}>{texts.rollout[state]}</Badge>

export function Age({ time }: { time?: string }) {
  const nowMs = useLive(clusterNowMs)
  return time ? (
    <time dateTime={time} title={momentText(time)}>
      {ageText(nowMs - Date.parse(time))}
    </time>
  ) : null
}

/** A value as text, with a bar. */
export function Meter({ share, tone, children }: Parent<{ share?: number; tone: Tone }>) {
  return (
    <span class="meter">
      <span>{children}</span>
      {share !== undefined && (
        <span class={`bar ${tone}`}>
          <span style={{ width: `${Math.min(100, share * 100)}%` }} />
        </span>
      )}
    </span>
  )
}

export function Progress({ count, rollout: { wanted, state } }: { count: number; rollout: Rollout }) {
  return wanted > 0 ? (
    <Meter share={count / wanted} tone={rolloutTones[state]}>
      {count} <span class="muted">/ {wanted}</span>
    </Meter>
  ) : null
}

/** Resource usage, compared with the request or the capacity. */
export function Use({ name, used, of }: { name: keyof Amounts; used?: Amounts; of: Amounts }) {
  const share = of[name] > 0 ? (used?.[name] ?? 0) / of[name] : undefined
  return (
    <Meter share={share} tone={share !== undefined && share > 0.9 ? 'warn' : 'moving'}>
      {used ? amountText[name](used[name]) : '–'}
      {share !== undefined && <span class="muted"> / {amountText[name](of[name])}</span>}
    </Meter>
  )
}
