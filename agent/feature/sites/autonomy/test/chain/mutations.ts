import type { Edit } from '../simulator/mutations.ts'
import { mirrorMutations } from './scenes/mirror-mutations.ts'
import { stopMutations } from './scenes/stop-mutations.ts'
import { yieldMutations } from './scenes/yield-mutations.ts'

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
const [arp, grants] = [`${fencing}/protocol/arp.ts`, `${fencing}/protocol/grants.ts`]
const siteLog = 'agent/feature/sites/site-log'
const timing = 'agent/control/object/failover-timing.ts'

// biome-ignore format: a table
export const mutations: Mutation[] = [
  ...mirrorMutations,
  ...yieldMutations,
  ...stopMutations,
  { name: 'the end of the lease also releases the copies', scene: 'slow-watchdog/copied', violates: 'one writer',
    file: grants, from: 'provenMs >= waitMs!', to: 'provenMs >= timing.leaseEndedAfterMs' },
  { name: 'a fence promotes a copy right after the boot', scene: 'short-blackout/copied', violates: 'the documented result',
    file: 'agent/feature/data/volumes/decision/loss.ts', from: 'copy.bootWaitMs ?? 0', to: '0' },
  { name: 'a server that misses its partner and the arbiter continues', scene: 'pulled-cable/copied', violates: 'one site log',
    file: 'mesh/pair/arbiter.ts', from: 'isGranted === true', to: 'isGranted !== false' },
  { name: 'a fence counts silence from before it began', scene: 'switching-old-silence/copied', violates: 'one writer',
    file: fencer, from: 'Math.max(this.#seen.get(node)!.confirmedMs, silence.fromMs)', to: 'silence.fromMs' },
  { name: 'a stalled agent takes its own pause for silence', scene: 'switching-stalled-fencer/copied', violates: 'one writer',
    file: fencer, from: 'silence.toMs - sinceMs', to: 'nowMs - sinceMs' },
  { name: 'one report fences one of three servers', scene: 'switching-one-report/copied', violates: 'one writer',
    file: fencer, from: 'reportsNeeded(promise.hosts)', to: '1' },
  { name: 'a takeover needs only the verdict and a begun fence', scene: 'switching-one-report/copied', violates: 'one writer',
    file: 'agent/control/object/fencing.ts', from: 'fence?.value.isComplete', to: 'fence' },
  { name: 'a late reply revives an expired lease', scene: 'switching-late-reply/copied', violates: 'one writer',
    file: lease, from: 'counts(lease, host, judgedMs, leaseMs)', to: 'true',
    also: { file: tick, from: ' && lasts(0)', to: '' } },
  { name: "a neighbour's request renews the lease", scene: 'switching-mute-primary/copied', violates: 'one writer',
    file: `${fencing}/guard/guard.ts`, from: 'repliesOnly: true', to: '' },
  { name: 'a complete fence releases CSI volumes', scene: 'csi-isolated/copied', violates: 'one server for a CSI volume',
    file: `${fencing}/external/release.ts`, from: '< hostIsResetAfterMs', to: '< 0' },
  { name: 'a server with CSI volumes is only frozen', scene: 'csi-isolated/copied', violates: 'one server for a CSI volume',
    file: `${fencing}/guard/guard.ts`, from: " && next.reset !== 'due'", to: '' },
  { name: 'a server without a watchdog promises a reset', scene: 'csi-without-watchdog/copied', violates: 'one server for a CSI volume',
    file: `${fencing}/guard/guard.ts`, from: 'next.reset && !watchdogProblem', to: 'true' },
  { name: 'a server with CSI volumes yields for a sandbox', scene: 'csi-failing-sandbox/copied', violates: 'a failing sandbox resets no server',
    file: `${fencing}/yield/own-pods.ts`, from: 'resetsHost ? undefined : ', to: '' },
  { name: 'a confirmation needs no quorum', scene: 'pulled-cable/copied', violates: 'one writer',
    file: `${fencing}/protocol/confirmation.ts`, from: 'await own.barrier()', to: '' },
  { name: 'the exemption outlasts the only vote', scene: 'shared-vote/copied', violates: 'one writer',
    file: `${fencing}/guard/files.ts`, from: 'this.setExempt(false)', to: 'return true',
    also: { file: 'agent/feature/sites/site-log/open-log.ts', from: 'guard.setExempt(false)', to: '{}' } },
  { name: 'the vote is shared while the watchdog is disarmed', scene: 'switching-disarmed-guard/copied', violates: 'one writer',
    file: `${fencing}/guard/files.ts`, from: 'return mayShareVote', to: 'return true || mayShareVote' },
  { name: 'a fence waits for the lease, but not for the watchdog', scene: 'switching-isolated-guard-hangs/copied', violates: 'one writer',
    file: timing, from: 'fencedAfterMs = 30_000', to: 'fencedAfterMs = 8000' },
  { name: 'the watchdog resets much later than its timeout', scene: 'switching-isolated-guard-hangs/copied', violates: 'one writer',
    file: tick, from: 'mode.watchdogMs + spareMs', to: '3 * (mode.watchdogMs + spareMs)' },
  { name: 'the router grants although the partner answers ARP', scene: 'switching-firewall/copied', violates: 'one site log',
    file: 'agent/feature/sites/failover/neighbour-watch.ts', from: '!period || !this.silent.includes(name)', to: '!period' },
  { name: 'the arbiter grants a pairing twice', scene: 'split/copied', violates: 'one site log',
    file: 'mesh/pair/arbiter.ts', from: 'wanted.pairing > last.pairing', to: 'true' },
  { name: 'a server without its agent loses its lease', scene: 'switching-agent-fails/copied', violates: 'the documented result',
    file: arp, from: 'of replies)', to: 'of [])' },
  { name: 'a standby that boots first does not wait', scene: 'switching-blackout-both-boot/mirrored', violates: 'the documented result',
    file: timing, from: 'bootMs = 120_000', to: 'bootMs = 0' },
  { name: 'a stale copy is promoted while the primary reboots', scene: 'stale-copy/copied', violates: 'the documented result',
    file: 'agent/feature/data/volumes/decision/loss.ts', from: 'if (isStale(volume, lossSeconds))', to: 'if (false)' },
  { name: 'the prediction forgets the time until the verdict', scene: 'switching-power-cut/copied', violates: 'recovery within the prediction',
    file: timing, from: 'reactionMs = 20_000', to: 'reactionMs = 0' },
  { name: 'the prediction forgets the writes since the last copy', scene: 'power-cut/copied', violates: 'loss within the prediction',
    file: 'agent/feature/data/volumes/forecast/failover.ts', from: 'Math.max(...losses)', to: '0' },
  { name: 'a fence counts only from the last grant', scene: 'port-blocked-later/copied', violates: 'one writer',
    file: fencer, from: 'Math.max(this.#seen.get(node)!.confirmedMs, silence.fromMs)', to: 'silence.fromMs' },
  { name: 'a new guard assumes that its predecessor granted nothing', scene: 'forgotten-grants/copied', violates: 'one writer',
    file: `${fencing}/protocol/exchange.ts`, from: 'sinceMs: nowMs()', to: 'sinceMs: 0' },
  { name: 'a grant is judged by the time of its challenge', scene: 'late-grant/mirrored', violates: 'one writer',
    file: grants, from: 'askedMs, nowMs,', to: 'askedMs, askedMs,' },
  { name: 'the vote is shared while a granting guard is disarmed', scene: 'disarmed-guard/copied', violates: 'one writer',
    file: `${fencing}/guard/files.ts`, from: 'return mayShareVote', to: 'return true || mayShareVote' },
  { name: 'the router needs only a silent guard', scene: 'router-arp-proxy/copied', violates: 'one site log',
    file: `${siteLog}/arbiters.ts`, from: 'node.neighbours.hasOutlived(nameOf(partner), contactMs)', to: 'true' },
  { name: 'the router ignores the guard', scene: 'router-without-arp/copied', violates: 'one site log',
    file: `${siteLog}/arbiters.ts`, from: '!hearsGuardOf(nameOf(partner))', to: 'true' },
  { name: 'a fence counts as a death for unbound volumes', scene: 'unbound-volume/copied', violates: 'one writer',
    file: 'agent/feature/data/volumes/control/volume-view.ts', from: 'set.every(siteOwnerOf)', to: 'true' },
  { name: 'a pod without volumes counts as mirrored', scene: 'early-successor/copied', violates: 'one pod for an ordinal',
    file: `${fencing}/guarded-pods.ts`, from: 'storage.length > 0', to: 'true' },
  { name: "the published wait takes a watchdog's timeout for its reset time", scene: 'slow-watchdog/copied', violates: 'one writer',
    file: `${fencing}/guard/guard.ts`, from: 'watchdog.resetMs', to: 'watchdog.resetMs && watchdog.resetMs / 2' },
  { name: 'a restarting primary gives its vote away', scene: 'standby-dies-with-vote/mirrored', violates: 'the documented result',
    file: `${siteLog}/start.ts`, from: 'staysVoter ?', to: 'false ?' },
  { name: 'the standby claims the vote during a restart', scene: 'slow-restart/mirrored', violates: 'the documented result',
    file: `${siteLog}/primary-vote.ts`, from: 'hearsGuardOf(guard, partner)', to: 'false' },
  { name: 'the only voter stops granting', scene: 'agent-stays-down/copied', violates: 'the documented result',
    file: `${fencing}/start.ts`, from: 'server.setPeers(', to: 'server.setPeers(current?.own.status.voters.length === 1 ? undefined : ' },
  { name: 'the probes for the router wait until the link fails', scene: 'router-standby-dies/copied', violates: 'the documented result',
    file: `${fencing}/grants/guard-paths.ts`, from: 'linked.filter(isMissed)', to: '[]' },
  { name: 'a frozen guard keeps challenging', scene: 'deaf-primary/copied', violates: 'the documented result',
    file: tick, from: 'challenges: stopped.length === 0', to: 'challenges: true' },
  { name: "a fence by ARP ignores this server's grants", scene: 'half-switched/copied', violates: 'one writer',
    file: arp, from: 'if (!unanswered || !ungranted) return undefined', to: 'return unanswered' },
  { name: "a quiet guard's rare grants count as silence", scene: 'large-pulled-cable/copied', violates: 'one writer',
    file: fencer, from: 'Math.max(this.#seen.get(node)!.confirmedMs, silence.fromMs)', to: 'silence.fromMs' },
  { name: 'the voters suffice to fence a server of a large site', scene: 'large-voters-lose-primary/copied', violates: 'one writer',
    file: fencer, from: 'reportsNeeded(promise.hosts)', to: '2' },
  { name: 'a guard stays quiet without confirmations', scene: 'large-two-voters-die/copied', violates: 'the documented result',
    file: tick, from: ' && mode.mayBeQuiet(nowMs - checkedMs)', to: '' },
  { name: 'a quiet guard ignores those that wait for its challenges', scene: 'large-upgrade/copied', violates: 'no needless fence',
    file: `${fencing}/protocol/exchange.ts`, from: ' || isLoud', to: '' },
  { name: 'a quiet server begins fences', scene: 'large-upgrade/copied', violates: 'no needless fence',
    file: grants, from: 'evidence?.quietMs ?? heardMs', to: 'heardMs' },
]
