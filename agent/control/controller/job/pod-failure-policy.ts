import type {
  Job,
  PodFailurePolicy,
  PodFailurePolicyOnExitCodesRequirement,
} from '../../../../api/schema/generated/types/batch-v1.ts'
import type { ContainerStatus, Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { keyOf } from '../../object/meta.ts'

/** How a Job treats a failed pod. */
export interface PodFailureAction {
  /** Against the limits of the job. */
  isCounted: boolean
  failsIndex: boolean
  /** Why the whole job fails. */
  failsJob?: string
}

const ordinary: PodFailureAction = { isCounted: true, failsIndex: false }

/** By the first rule that matches. Source: k8s.io/kubernetes/pkg/controller/job/pod_failure_policy.go. */
export function matchPodFailurePolicy(policy: PodFailurePolicy | undefined, pod: Pod): PodFailureAction {
  for (const [i, { action, onExitCodes, onPodConditions }] of (policy?.rules ?? []).entries()) {
    const why = onExitCodes ? exitCodeMatch(pod, onExitCodes) : conditionMatch(pod, onPodConditions ?? [])
    if (why === undefined) continue
    if (action === 'Ignore') return { isCounted: false, failsIndex: false }
    if (action === 'FailIndex') return { isCounted: true, failsIndex: true }
    if (action !== 'FailJob') return ordinary
    return { ...ordinary, failsJob: `${why} matching FailJob rule at index ${i}` }
  }
  return ordinary
}

function exitCodeMatch(pod: Pod, rule: PodFailurePolicyOnExitCodesRequirement): string | undefined {
  const { containerStatuses = [], initContainerStatuses = [] } = pod.status ?? {}
  const found = [...containerStatuses, ...initContainerStatuses].find((status) => isMatch(status, rule))
  const exitCode = found?.state?.terminated?.exitCode
  return found && `Container ${found.name} for pod ${keyOf(pod)} failed with exit code ${exitCode}`
}

function isMatch({ name, state }: ContainerStatus, rule: PodFailurePolicyOnExitCodesRequirement): boolean {
  const exitCode = state?.terminated?.exitCode ?? 0
  if (exitCode === 0 || (rule.containerName !== undefined && rule.containerName !== name)) return false
  return rule.values.includes(exitCode) === (rule.operator === 'In')
}

function conditionMatch(pod: Pod, patterns: readonly { type: string; status?: string }[]): string | undefined {
  const found = pod.status?.conditions?.find((condition) =>
    patterns.some(({ type, status = 'True' }) => condition.type === type && condition.status === status),
  )
  return found && `Pod ${keyOf(pod)} has condition ${found.type}`
}

/**
 * Whether terminating pods count as running, so that replacements wait until their outcome is known.
 * Source: job_controller.go, onlyReplaceFailedPods.
 */
export function replacesOnlyFailed({ spec }: Job): boolean {
  return spec?.podReplacementPolicy === 'Failed' || spec?.podFailurePolicy !== undefined
}
