import type { Edit } from '../simulator/mutations.ts'

/** A safeguard removed from the source. */
interface Mutation extends Edit {
  name: string
  /** For a second safeguard that would hide the lack of the first. */
  also?: Edit
  /** The scene in which the invariant must be violated. */
  scene: string
  violates: string
}

const fencing = 'agent/feature/sites/fencing'
const [fencer, lease, tick] = [
  `${fencing}/protocol/fencer.ts`,
  `${fencing}/protocol/lease.ts`,
  `${fencing}/guard/tick.ts`,
]
const timing = 'agent/control/object/failover-timing.ts'

// biome-ignore format: a table
export const mutations: Mutation[] = [
  { name: 'a fence counts silence from before it began', scene: 'old-silence/copied', violates: 'one writer',
    file: fencer, from: 'Math.max(this.#seen.get(node)!.atMs, silence.fromMs)', to: 'silence.fromMs' },
  { name: 'a stalled agent takes its own pause for silence', scene: 'stalled-fencer/copied', violates: 'one writer',
    file: fencer, from: 'silence.toMs', to: 'nowMs' },
  { name: 'one report fences one of three servers', scene: 'one-report/copied', violates: 'one writer',
    file: fencer, from: 'reportsNeeded(hosts)', to: '1' },
  { name: 'a takeover needs only the verdict and a begun fence', scene: 'one-report/copied', violates: 'one writer',
    file: 'agent/control/object/fencing.ts', from: 'fence?.value.isComplete', to: 'fence' },
  { name: 'a late reply revives an expired lease', scene: 'late-reply/copied', violates: 'one writer',
    file: lease, from: 'counts(lease, host, askedMs)', to: 'true',
    also: { file: tick, from: 'probeAfterMs && lasts(0)', to: 'probeAfterMs' } },
  { name: "a neighbour's request renews the lease", scene: 'mute-primary/copied', violates: 'one writer',
    file: `${fencing}/guard/guard.ts`, from: 'repliesOnly: true', to: '' },
  { name: 'a confirmation needs no quorum', scene: 'pulled-cable/copied', violates: 'one writer',
    file: `${fencing}/protocol/confirmation.ts`, from: 'await own.barrier()', to: '' },
  { name: 'the exemption outlasts the only vote', scene: 'shared-vote/copied', violates: 'one writer',
    file: `${fencing}/guard/files.ts`, from: 'this.setExempt(false)', to: 'return true',
    also: { file: 'agent/feature/sites/site-log/open-log.ts', from: 'guard.setExempt(false)', to: '{}' } },
  { name: 'the vote is shared while the watchdog is disarmed', scene: 'disarmed-guard/copied', violates: 'one writer',
    file: `${fencing}/guard/files.ts`, from: 'return mayShareVote', to: 'return true || mayShareVote' },
  { name: 'a fence waits for the lease, but not for the watchdog', scene: 'isolated-guard-hangs/copied', violates: 'one writer',
    file: timing, from: 'fencedAfterMs = 30_000', to: 'fencedAfterMs = 8000' },
  { name: 'the watchdog resets much later than its timeout', scene: 'isolated-guard-hangs/copied', violates: 'one writer',
    file: tick, from: 'watchdogMs + spareMs', to: '3 * (watchdogMs + spareMs)' },
  { name: 'the router grants although the partner answers ARP', scene: 'firewall/copied', violates: 'one site log',
    file: 'agent/feature/sites/failover/neighbour-watch.ts', from: '!period || !this.silent.includes(name)', to: '!period' },
  { name: 'the arbiter grants a pairing twice', scene: 'split/copied', violates: 'one site log',
    file: 'mesh/pair/arbiter.ts', from: 'wanted.pairing > last.pairing', to: 'true' },
  { name: 'a server without its agent loses its lease', scene: 'agent-fails/copied', violates: 'the documented result',
    file: tick, from: 'of replies)', to: 'of [])' },
  { name: 'a standby that boots first does not wait', scene: 'blackout-both-boot/mirrored', violates: 'the documented result',
    file: timing, from: 'bootMs = 120_000', to: 'bootMs = 0' },
  { name: 'a stale copy is promoted while the primary reboots', scene: 'stale-copy/copied', violates: 'the documented result',
    file: 'agent/feature/data/volumes/decision/loss.ts', from: 'if (isStale(volume, lossSeconds))', to: 'if (false)' },
  { name: 'the prediction forgets the time until the verdict', scene: 'power-cut/copied', violates: 'recovery within the prediction',
    file: timing, from: 'reactionMs = 20_000', to: 'reactionMs = 0' },
  { name: 'the prediction forgets the writes since the last copy', scene: 'power-cut/copied', violates: 'loss within the prediction',
    file: 'agent/feature/data/volumes/forecast/failover.ts', from: 'Math.max(...losses)', to: '0' },
]
