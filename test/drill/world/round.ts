import type { VolumeSummary } from '../../../agent/feature/data/volumes/shared/summary.ts'
import type { Loss } from '../../../agent/feature/operations/cluster-health/shared/health.ts'
import type { Comparison } from '../prediction/observe.ts'
import type { Machine } from './machine.ts'

/** What has happened since the cluster was last healthy. Invariants use it to decide what the manual allows. */
export class Round {
  readonly startMs: number = Date.now()
  /** Servers whose disks were destroyed, or put back to an older state. */
  readonly lostDisks = new Set<string>()
  /** PVCs that the administrator has put back to an older state. */
  readonly rewound = new Set<string>()
  /** PVCs whose primary was lost while Skein listed their mirror as outdated, and which were promoted by force. */
  readonly outdatedMirrors = new Set<string>()
  /** Warnings, events, and the output of commands. */
  readonly reports = new Set<string>()
  /** Servers whose ingress proxy hung, or could not reach the pods for as long as its keepalives wait. */
  readonly disturbedProxies = new Set<Machine>()
  readonly comparisons: Comparison[] = []
  /** Workloads that waited for `skein site takeover`, which no warning advised or which did not start them. */
  readonly stoppedDespiteAdvice: string[] = []
  /** How a situation differed from its row in the table of failures. */
  readonly wrongOutcomes: string[] = []
  /** How the status differed from the only active fault. */
  readonly wrongStatus: string[] = []
  /** By PVC, the writes that could be read just before the administrator followed an incident's remedy. */
  readonly beforeRemedy = new Map<string, { ids: Set<string>; atMs: number }>()
  /** What `skein health` listed under "Lost" before the administrator acknowledged it. */
  readonly losses: Loss[] = []
  /** The ID of a risk that the fault has added, and that the repair must end. */
  risk: string | undefined
  /** A step may stop the applications on purpose, but not the controls. */
  mayStopApplications = false
  /** The administrator has run `skein site takeover`. */
  isTakenOver = false
  /** The cluster's state was restored or recovered. */
  isRestored = false
  /** The administrator has started a server from an older disk, and so knows that data is missing. */
  isRolledBack = false
  /** As listed when the cluster had healed. */
  volumes: VolumeSummary[] | undefined
  /** What remained when the healing ended. */
  unhealed: Record<'outages' | 'warnings' | 'tasks', string[]> = { outages: [], warnings: [], tasks: [] }

  /** Whether a former primary has reported writes that its successor lacks. */
  hasDiverged(pvc: string): boolean {
    return [...this.reports].some((text) => text.includes(`${pvc},`) && text.endsWith('[volume-diverged]'))
  }
}
