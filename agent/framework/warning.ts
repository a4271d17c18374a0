/**
 * Health warnings. Each kind is defined once, in the `warnings.ts` beside the code that raises it, and its feature's manifest lists that
 * file. Programs identify a warning by its code and subject, never by its text.
 */
import { printable } from '../../mesh/logger/printable.ts'

/**
 * Faults that a warning can be the evidence of. Each explains warnings about the same node, unless its text says otherwise.
 * A fault can lead to those after it.
 */
export const faults = {
  'disk-full': "The node's disk is full.",
  'disk-failed': "The node's disk or file system has failed.",
  clock: "The node's clock is wrong.",
  cpu: "The node's CPU is starved.",
  store: "The node's store has stopped.",
  runtime: 'The node cannot start pods, because its container runtime or pod network has failed.',
  'host-network': "The node's firewall or network settings block the traffic of pods.",
  guard: "The node's guard, the process that freezes pods on an isolated server, does not work.",
  'guard-port': "The guards of the site's servers cannot reach each other.",
  witness: 'Another server cannot use the same witness.',
  'backup-destination': 'A node cannot copy backups to a destination.',
  'volume-full': 'A PVC that the workload mounts is full.',
  workload: 'The pods of the same workload keep crashing.',
} as const

/** What can cause a warning. `skein health` and alerts list a warning under an incident only if it declares that cause. */
export const warningCauses = {
  'named-node': 'The nodes or the site that the warning names are unreachable.',
  neighbour: 'Another server in the same site is unreachable.',
  'any-node': 'Any node became unreachable before the warning began.',
  'no-quorum': 'The cluster has no quorum, because voters are unreachable.',
  offline: "The reporting node's own connection is down.",
  return: 'The node has just returned from an outage.',
  'volume-primary': "The server with the volume's primary has failed.",
  'volume-replica': "A server with the volume's copy or mirror has failed.",
  'volume-disk': 'The disk that holds the local volume is full.',
  'pod-node': "A server with the workload's pods or volumes has failed.",
  ...faults,
} as const

export type Fault = keyof typeof faults
export type WarningCause = keyof typeof warningCauses

/** `critical`: workloads, data or the control plane are affected now. `warning`: everything else. */
export type Severity = 'critical' | 'warning'

/** `node`: about the node that reports it. `cluster`: the same problem, whichever nodes report it. */
export type Scope = 'node' | 'cluster'

/** An entry of the catalogue. */
export interface WarningKind {
  /** Kebab case, unique, and never changed: users name it in acknowledgements and alert rules. */
  code: string
  severity: Severity
  scope: Scope
  /**
   * It is confirmed by several attempts and means that the node is unhealthy: it fails `skein status --strict`, sets the Node's
   * condition and is alerted without delay. Its text is written to the Node when it changes, so it must hold no counters or times.
   */
  isHealthCheck?: true
  /** The incidents under which it may be listed. Empty if no other fault can explain it. */
  causedBy: readonly WarningCause[]
  /** The fault that it is the evidence of, so that it explains the warnings which that fault causes. */
  signals?: Fault | ((subject: string) => Fault | undefined)
  /**
   * How an incident shows it while the cause lasts. `redundant`: only in the details, because it repeats the cause.
   * `with-remedy`: its remedy is added to the incident's, because it can end an outage.
   */
  asConsequence?: 'redundant' | 'with-remedy'
  /** Follows the count in an incident's line for several occurrences, as in `PVCs lack a copy`. */
  plural?: string
  /** Its text and remedy name only objects of its own namespace, so that namespace's users see them instead of the summary. */
  isForTenants?: true
  /** The part of `skein health` that lists it. By default it is an incident. */
  part?: 'risk' | 'loss'
  summary: string
  /** For the catalogue, and for occurrences that have no remedy of their own. */
  remedy: string
}

/** A warning that is active now. Sent between nodes and printed as JSON: fields are only added. */
export interface Warning extends Pick<WarningKind, 'code' | 'severity' | 'scope' | 'isHealthCheck' | 'remedy'> {
  /** Tells occurrences of one code apart, such as a disk or an object's key. Empty if there can be only one. */
  subject: string
  /** Of the object that it is about. Each namespace has a share of the listed warnings. */
  namespace?: string
  /** What is wrong. */
  text: string
  /** The text, followed by the remedy if that is specific to this occurrence: the line in `skein status`, alerts and logs. */
  line: string
  /** The other node, for a health check of the path to it. */
  peer?: string
  loss?: LossDetails
  /** The nodes that it is about, if those are not simply the reporting node. */
  aboutNodes?: readonly string[]
  /** The site that it is about. */
  aboutSite?: string
  /** If several nodes report it, this node's text is shown. */
  isFirstHand?: boolean
  /** For an address that does not serve: why, and the subjects of the workloads that lack a pod. */
  unserved?: { address: string; reason: string; workloads: readonly string[] }
  /** For a workload: the full PVC that stops it, as `NAMESPACE/NAME`. */
  fullPvc?: string
}

/** Every warning of the part `loss` has these. */
export interface LossDetails {
  /** The PVC, as `NAMESPACE/NAME`. */
  volume: string
  /** The period of the lost writes. A time that is unknown is absent. */
  from?: string
  until?: string
  /** The former primary, after a failover. */
  server?: string
  /** Whether the writes can still be read. */
  advice?: string
  /** The diverged version on `server` that has the writes. */
  diverged?: string
  /** The reporter is the server that had the writes, so it knows best whether they can be read. */
  isFirstHand?: boolean
}

interface Occurrence
  extends Pick<Warning, 'loss' | 'peer' | 'aboutNodes' | 'aboutSite' | 'isFirstHand' | 'unserved' | 'fullPvc'> {
  /** Must stay the same while the problem lasts. */
  subject?: string
  /** For a namespaced object: `NAMESPACE/NAME` or `Kind NAMESPACE/NAME`. It is the default subject. */
  object?: string
  text: string
  remedy?: string
  /** For the placeholders in the kind's remedy, as in `{ SITE: 'lyon' }`. */
  values?: Record<string, string>
  /** Raises the severity of a warning that has two stages. */
  isCritical?: boolean
  /** Between text and remedy in the line; `: ` by default. */
  separator?: string
}

/** Call it to raise the warning. */
export type WarningDefinition<Args extends unknown[] = never> = ((...args: Args) => Warning) & { kind: WarningKind }

/** Subjects are metric labels and are stored in acknowledgements. */
export const maxSubjectLength = 320

const kinds = new Map<string, WarningKind>()

/** Causes are not sent between nodes, so the receiver looks them up. Undefined for a code of a later release. */
export const warningKindOf = (code: string): WarningKind | undefined => kinds.get(code)

export function defineWarning<Args extends unknown[]>(
  kind: WarningKind,
  describe: (...args: Args) => Occurrence,
): WarningDefinition<Args> {
  const { code, severity, scope, isHealthCheck } = kind
  kinds.set(code, kind)
  const raise = (...args: Args): Warning => {
    const {
      object = '',
      subject = object,
      text,
      remedy,
      values = {},
      separator = ': ',
      isCritical,
      loss,
      peer,
      aboutNodes,
      aboutSite,
      isFirstHand,
      unserved,
      fullPvc,
    } = describe(...args)
    const namespace = /^(?:\w+ )?([a-z0-9-]+)\//.exec(object)?.[1]
    return {
      code,
      // The end is kept, because paths and keys differ there.
      subject: printable(subject).slice(-maxSubjectLength),
      severity: isCritical ? 'critical' : severity,
      scope,
      text: printable(text),
      remedy: printable(remedy ?? kind.remedy.replace(/\b[A-Z]+\b/g, (word) => values[word] ?? word)),
      line: printable(remedy === undefined ? text : text + separator + remedy),
      ...(namespace && { namespace }),
      ...(loss && { loss }),
      ...(isHealthCheck && { isHealthCheck }),
      ...(peer !== undefined && { peer }),
      ...(aboutNodes && { aboutNodes }),
      ...(aboutSite && { aboutSite }),
      ...(isFirstHand && { isFirstHand }),
      ...(unserved && { unserved }),
      ...(fullPvc && { fullPvc }),
    }
  }
  return Object.assign(raise, { kind })
}

/** Imports the `warnings.ts` files of a feature. They are loaded to list the catalogue and to group incidents. */
export type WarningModules = () => Promise<object>[]

/** Every kind that these modules define, sorted by code. */
export async function catalogueOf(modules: readonly Promise<object>[]): Promise<WarningKind[]> {
  const exported: Partial<WarningDefinition>[] = (await Promise.all(modules)).flatMap(Object.values)
  return exported.flatMap(({ kind }) => kind ?? []).sort((a, b) => (a.code < b.code ? -1 : 1))
}

/** Identifies one occurrence in the cluster. */
export interface WarningId {
  code: string
  subject: string
  /** Absent for a warning about the whole cluster. */
  node?: string
}

export function warningIdOf({ code, subject, scope }: Warning, reporter: string): WarningId {
  return scope === 'node' ? { code, subject, node: reporter } : { code, subject }
}

/** Stored in the alert ledger, so the format must not change. */
export const warningKey = ({ code, subject, node = '' }: WarningId): string => `${code} ${node} ${subject}`

/** For people, as in `disk-failing sda on s2`. */
export function warningName({ code, subject, node }: { code: string; subject?: string; node?: string }): string {
  return [code, subject, node && `on ${node}`].filter(Boolean).join(' ')
}

/** An administrator knows of this warning: it is not alerted and does not fail `skein status --strict`. */
export interface Acknowledgement extends WarningId {
  /** ISO. */
  time: string
  /** The nodes that reported the warning then. Only they can tell that it has cleared. */
  reporters: string[]
  /** Only in the response for an accepted risk, which does not expire. */
  isPermanent?: boolean
}

/** Risks that features compute only on request. They are not in a node's status, so they cause no alert and no idle traffic. */
export interface RiskFindings {
  /** `repeats` names an alerted warning that says the same. While that warning is listed, the risk is not. */
  risks: (Warning & { repeats?: WarningId })[]
  /** Sentences that say what could not be checked. */
  unknown?: string[]
}

export type RiskCheck = () => RiskFindings | Promise<RiskFindings>

export function defineRisk<Args extends unknown[]>(
  kind: Pick<WarningKind, 'code' | 'summary' | 'remedy' | 'isForTenants'>,
  describe: Parameters<typeof defineWarning<Args>>[1],
): WarningDefinition<Args> {
  return defineWarning({ ...kind, severity: 'warning', scope: 'cluster', causedBy: [], part: 'risk' }, describe)
}
