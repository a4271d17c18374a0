/**
 * Keeps a namespace's editors from the role of a HelmChart's ServiceAccount. The account can write only with the token of the Job's
 * own pod, so an earlier token, another pod or an impersonation is of no use. Editors cannot imitate, enter or change that pod.
 */
import type { Authorizer } from '../../../../api/auth/authorizer.ts'
import { accountOf } from '../../../../api/auth/impersonation.ts'
import { nodeNameOf } from '../../../../api/object/edge-node.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { forbidden } from '../../../../api/object/status.ts'
import { credentialOf, type UserInfo } from '../../../../api/object/user.ts'
import type { AdmissionPlugin, AdmissionRequest } from '../../../../api/resource/admission.ts'
import type { ClusterView } from '../../../../api/resource/definition.ts'
import { jobs, pods, rolebindings, secrets } from '../../../../api/schema/generated/resources.ts'
import type { Job } from '../../../../api/schema/generated/types/batch-v1.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import { controllerOf, isControlledBy, keyOf, nameOf, namespaceOf } from '../../../control/object/meta.ts'
import { jobName, secretName } from './names.ts'
import {
  accountName,
  type HelmChart,
  helmCharts,
  isManaged,
  stackOfChart,
  targetNamespaceOf,
  trustedNamespace,
} from './shared/kind.ts'

/** Whether the user could get the Job's role anyway. The last permission is that of operators such as External Secrets. */
export function mayActAsHelm(authorizer: Authorizer, user: UserInfo, namespace: string, chart: string): boolean {
  const may = (verb: string, { group, version, resource }: ResourceRef, within: string, name = ''): boolean => {
    const target = { group, version, resource, subresource: '', namespace: within, name, path: '' }
    return authorizer.authorize({ user, verb, isResource: true, ...target }).allowed
  }
  return (
    may('patch', helmCharts, namespace, chart) || may('create', rolebindings, namespace) || may('update', secrets, '')
  )
}

export function accountGuard(authorizer: Authorizer): AdmissionPlugin {
  return {
    name: 'HelmAccount',
    seesAll: true,
    validate(request) {
      const reason = request.context.isTrusted ? controllerRefusal(request) : userRefusal(request, authorizer)
      if (reason) throw forbidden(request.definition, request.name, reason)
    },
  }
}

function userRefusal(request: AdmissionRequest, authorizer: Authorizer): string | undefined {
  const {
    view,
    context: { user },
  } = request
  const account = accountOf(user.name)
  const own = account && chartOfAccount(view, account.namespace, account.name)
  if (own && !hasJobToken(view, user, own))
    return `only the Job of the HelmChart ${keyOf(own)} can write as its ServiceAccount: use another ServiceAccount`
  if (request.operation === 'DELETE' || nodeNameOf(user)) return undefined
  const chart = chartsReachedBy(request).find(
    (one) =>
      user.name !== `system:serviceaccount:${namespaceOf(one)}:${accountName(nameOf(one))}` &&
      !mayActAsHelm(authorizer, user, namespaceOf(one), nameOf(one)),
  )
  return (
    chart &&
    `it leads to the role of the HelmChart ${keyOf(chart)}: that needs the role admin in ${namespaceOf(chart)}, or the permission to patch the HelmChart`
  )
}

/** An editor could otherwise let a controller create the pod for an earlier Job of the same name, or let the real Job adopt it. */
function controllerRefusal({ definition, subresource, object, current, view }: AdmissionRequest): string | undefined {
  if (definition.resource !== 'pods' || definition.group !== '' || subresource !== '' || !object) return undefined
  const pod = object as Pod
  const chart = chartOfAccount(view, namespaceOf(pod), pod.spec?.serviceAccountName)
  if (!chart || !namesJobOf(pod, chart)) return undefined
  const isAllowed = current
    ? controllerOf(current as Pod)?.uid === controllerOf(pod)?.uid
    : isOfPresentJob(view, pod, chart)
  return isAllowed ? undefined : `it was not created for the HelmChart ${keyOf(chart)}, whose ServiceAccount it uses`
}

/** The HelmCharts whose Job the request could take over. */
function chartsReachedBy(request: AdmissionRequest): HelmChart[] {
  const { definition, subresource, namespace, name, object, current, view } = request
  const ofAccount = (account: string | undefined) => chartOfAccount(view, namespace, account) ?? []
  const versions = [object, current].filter((one) => one !== undefined)
  switch (`${definition.group}/${definition.resource}/${subresource}`) {
    case '/serviceaccounts/token':
      return [name].flatMap(ofAccount)
    case '/pods/exec':
    case '/pods/attach':
      return [(view.get(pods, namespace, name)?.object as Pod | undefined)?.spec?.serviceAccountName].flatMap(ofAccount)
    case '/pods/':
    case '/pods/ephemeralcontainers':
      return (versions as Pod[]).flatMap(({ spec }) => ofAccount(spec?.serviceAccountName))
    case 'batch/jobs/':
      return (versions as Job[]).flatMap(({ spec }) =>
        ofAccount(spec?.template?.spec?.serviceAccountName || spec?.template?.spec?.serviceAccount),
      )
    case '/secrets/':
    case '/configmaps/':
      return versions.flatMap((one) => chartsReading(view, namespace, one, definition.resource === 'secrets'))
    default:
      return []
  }
}

/** The Job reads its inputs, and Helm runs the hooks in the records of a release when it rolls back or uninstalls. */
function chartsReading(view: ClusterView, namespace: string, object: KubernetesObject, isSecret: boolean): HelmChart[] {
  const name = nameOf(object)
  const inputsOf = isSecret && name.startsWith(secretName('')) ? name.slice(secretName('').length) : undefined
  const { owner, name: labelled } = object.metadata?.labels ?? {}
  const releases = [/^sh\.helm\.release\.v1\.(.+)\.v\d+$/.exec(name)?.[1], owner === 'helm' ? labelled : undefined]
  // A HelmChart in any other namespace must not be able to block a release here.
  const installers = releases.flatMap((release) =>
    [namespace, trustedNamespace].flatMap((home) => chartNamed(view, home, release) ?? []),
  )
  const ofInputs = chartNamed(view, namespace, inputsOf)
  return [...installers.filter((chart) => targetNamespaceOf(chart) === namespace), ...(ofInputs ? [ofInputs] : [])]
}

/** A SiteStack's Jobs run in a namespace without editors. */
function chartNamed(view: ClusterView, namespace: string, name: string | undefined): HelmChart | undefined {
  const chart = name ? (view.get(helmCharts, namespace, name)?.object as HelmChart | undefined) : undefined
  return chart && isManaged(chart) && !stackOfChart(chart) ? chart : undefined
}

/** The editors of kube-system have other ways to become cluster-admin. */
function chartOfAccount(view: ClusterView, namespace: string, account = ''): HelmChart | undefined {
  if (namespace === trustedNamespace || !account.startsWith(accountName(''))) return undefined
  return chartNamed(view, namespace, account.slice(accountName('').length))
}

function hasJobToken(view: ClusterView, user: UserInfo, chart: HelmChart): boolean {
  const [name = '', uid] = ['name', 'uid'].map((key) => user.extra?.[`authentication.kubernetes.io/pod-${key}`]?.[0])
  const pod = view.get(pods, namespaceOf(chart), name)?.object as Pod | undefined
  if (!pod || pod.metadata?.uid !== uid || credentialOf(user).name !== user.name || !namesJobOf(pod, chart))
    return false
  // The pod of a deleted Job must still record its failure. This guard has checked every pod that is newer than the HelmChart.
  return pod.metadata!.creationTimestamp! > chart.metadata.creationTimestamp! || isOfPresentJob(view, pod, chart)
}

function namesJobOf(pod: Pod, chart: HelmChart): boolean {
  const owner = controllerOf(pod)
  return owner?.kind === 'Job' && ['install', 'delete'].some((action) => owner.name === jobName(action, nameOf(chart)))
}

function isOfPresentJob(view: ClusterView, pod: Pod, chart: HelmChart): boolean {
  const job = view.get(jobs, namespaceOf(chart), controllerOf(pod)!.name)?.object as Job | undefined
  return job !== undefined && isControlledBy(pod, job) && isControlledBy(job, chart)
}
