/** Why a workload or Job lacks ready pods. */
import type { KubernetesObject } from '../../../../../../api/object/object.ts'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import type { ObjectMeta } from '../../../../../../api/schema/generated/types/meta-v1.ts'
import { isFinished, isReady } from '../../../../../control/object/pod.ts'
import { byMessage, type Diagnosis, firstOf, messagesOf, type Objects, ownFault } from './objects.ts'
import { diagnosePod } from './pod.ts'

export interface PodOwner extends KubernetesObject {
  metadata?: ObjectMeta
  spec?: { replicas?: number }
  status?: {
    desiredNumberScheduled?: number
    conditions?: { type: string; status: string; reason?: string; message?: string }[]
  }
}

/** @param own its pods */
export function diagnoseWorkload(
  objects: Objects,
  kind: string,
  workload: PodOwner,
  own: readonly Pod[],
): Diagnosis | undefined {
  const current = own.filter((pod) => !isFinished(pod))
  const wanted = workload.spec?.replicas ?? workload.status?.desiredNumberScheduled ?? 1
  // A Deployment's condition is removed when the refusal ends, but an event is not.
  const mayBeRefused = kind === 'Deployment' || (current.length < wanted && current.every(isReady))
  const ended = own.filter((pod) => isFinished(pod) && (kind === 'Job' || pod.status?.reason === 'Evicted'))
  return (
    firstOf(
      current.filter((pod) => !isReady(pod)),
      (pod) => diagnosePod(objects, pod),
    ) ??
    (mayBeRefused ? refusedPods(objects, kind, workload) : undefined) ??
    firstOf(ended, (pod) => diagnosePod(objects, pod))
  )
}

export function refusedPods(objects: Objects, kind: string, workload: PodOwner): Diagnosis | undefined {
  const { name, namespace } = workload.metadata!
  const target = `${kind.toLowerCase()}/${name} -n ${namespace}`
  const message =
    kind === 'Deployment'
      ? workload.status?.conditions?.find(({ type }) => type === 'ReplicaFailure')?.message
      : messagesOf(objects, workload, 'FailedCreate')[0]
  const edit = kind === 'Job' ? "in the Job's manifest" : `with kubectl edit ${target}`
  const refused = (by: string): Diagnosis =>
    ownFault(
      `${by} refuses its pods`,
      `change the pod template ${edit}; kubectl events -n ${namespace} --types=Warning has the details`,
    )
  const absent = (called: string, create = 'create it'): Diagnosis =>
    ownFault(`its ${called} does not exist`, `${create}, or correct its name ${edit}`)
  return byMessage(message, [
    [
      /exceeded quota: ([^,]+)/,
      (quota) =>
        ownFault(
          `its pods would exceed the ResourceQuota ${quota}`,
          `raise the quota with kubectl edit resourcequota/${quota} -n ${namespace}`,
        ),
    ],
    [
      /failed quota: ([^:]+)/,
      (quota) =>
        ownFault(`its pods lack the requests or limits that the ResourceQuota ${quota} requires`, `add them ${edit}`),
    ],
    [/usage per (?:Container|Pod)|limit to request ratio/, () => refused("the namespace's LimitRange")],
    [/violates PodSecurity "(\w+)/, (level) => refused(`the namespace's Pod Security level ${level}`)],
    [
      /failed calling webhook "([^"]{1,253})"/,
      (hook) => ({
        because: `the admission webhook ${hook} does not respond, so its pods cannot be created`,
        remedy:
          'repair or delete the webhook; see kubectl get validatingwebhookconfigurations,mutatingwebhookconfigurations',
      }),
    ],
    [/admission webhook "([^"]{1,253})" denied/, (hook) => refused(`the admission webhook ${hook}`)],
    [/ValidatingAdmissionPolicy '(.*?)'/, (policy) => refused(`the ValidatingAdmissionPolicy ${policy}`)],
    [
      /serviceaccount "([^"]{1,253})" not found/,
      (account) => absent(`ServiceAccount ${account}`, `run kubectl create serviceaccount ${account} -n ${namespace}`),
    ],
    [/no PriorityClass with name (\S+)/, (priority) => absent(`PriorityClass ${priority}`)],
    [/RuntimeClass "([^"]{1,253})" not found/, (runtime) => absent(`RuntimeClass ${runtime}`)],
    [/forbidden|is invalid/, () => refused('the API server')],
  ])
}
