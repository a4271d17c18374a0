import type { Container, PodSpec, PodTemplateSpec } from '../../../../../api/schema/generated/types/core-v1.ts'
import { criSignal, stopSignalAnnotation } from '../../../../worker/container-config/stop-signal.ts'
import { type ServicePlan, serviceLabel } from '../model/plan.ts'
import { isTraefikLabel } from '../traefik/labels.ts'
import { addBuild } from './build.ts'
import { metadataOf, type ServiceContext } from './context.ts'
import { environmentOf, filesOf, variableName } from './data.ts'
import { devicesOf } from './devices.ts'
import { healthOf } from './health.ts'
import { accountsOf, resourcesOf, sandboxOf, securityOf } from './isolation.ts'
import { networkingOf } from './network.ts'
import { networkSharingOf } from './network-mode.ts'
import { copyPodOf } from './one-off-pods.ts'
import { processOf, unlimited } from './process.ts'
import type { Setting } from './setting.ts'
import { reportUnconverted } from './unconverted.ts'
import { mountsOf, podVolumes } from './volumes.ts'

/** `dnsNames` must resolve to the service. `mustComplete`: another service waits for it to exit. `active` are all services that start. */
export function convertService(
  context: ServiceContext,
  dnsNames: string[],
  mustComplete: boolean,
  active: Setting[],
): Omit<ServicePlan, 'dependencies'> {
  const { name, service, node } = context
  const network = networkingOf(context, dnsNames)
  const environment = environmentOf(context)
  const files = [filesOf(context, 'secrets'), filesOf(context, 'configs')]
  const mounts = [...mountsOf(context), ...files.flatMap((part) => part.mounts)]
  const { volumes, volumeMounts } = podVolumes(mounts)
  const devices = devicesOf(context)
  const { own: health, imageHealth } = healthOf(service)
  const accounts = accountsOf(context)
  const sharing = networkSharingOf(context, active)
  const sandbox = sandboxOf(context, network.pod.hostNetwork || sharing.annotations !== undefined)
  const container: Container = {
    name,
    ...processOf(service, addBuild(context)),
    env: Object.keys(environment?.data ?? {})
      .sort()
      .map((key) => ({
        name: variableName(key),
        valueFrom: { secretKeyRef: { name: environment!.metadata!.name!, key } },
      })),
    ports: network.ports,
    volumeMounts: [...volumeMounts, ...devices.volumeMounts],
    ...health?.probes,
    resources: resourcesOf(service),
    securityContext: securityOf(service, accounts),
  }
  const spec: PodSpec = {
    nodeSelector: { 'kubernetes.io/hostname': node.name },
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: service.get('stop_grace_period').seconds() ?? 10,
    ...network.pod,
    ...sandbox,
    containers: [container],
    volumes: [...volumes, ...devices.volumes, ...(sandbox.volumes ?? [])],
  }
  const scale = service.get('deploy').get('replicas').or(service.get('scale'))
  const replicas = scale.count() ?? 1
  if (replicas > 1 && network.ports.length > 0)
    scale.fail('replicas cannot share a host port; remove ports, and use an Ingress or a LoadBalancer Service')
  const annotations = { ...annotationsOf(service), ...stopSignalOf(context), ...sharing.annotations }
  const metadata = {
    labels: { ...metadataOf(context).labels, ...network.labels, ...sharing.labels },
    annotations: Object.keys(annotations).length > 0 ? annotations : undefined,
  }
  reportUnconverted(service)
  return {
    name,
    replicas,
    objects: [...network.objects, ...(environment ? [environment] : []), ...files.flatMap((part) => part.objects)],
    workload: workloadOf(context, { metadata, spec }, replicas, mustComplete),
    copyPod: replicas > 0 ? copyPodOf(context, mounts, spec) : undefined,
    unhealthyAfterSeconds: health?.unhealthyAfterSeconds,
    accounts,
    imageHealth,
    isHealthDisabled: health || imageHealth ? undefined : true,
  }
}

function stopSignalOf({ service }: ServiceContext): Record<string, string> | undefined {
  const setting = service.get('stop_signal')
  const signal = setting.text()
  if (signal === undefined) return undefined
  if (criSignal(signal) === undefined) setting.fail(`expected a signal such as SIGINT, not "${signal}"`)
  return { [stopSignalAnnotation]: signal }
}

/** Docker's labels hold arbitrary text, so they become annotations. */
function annotationsOf(service: Setting): Record<string, string> {
  const entries = [...service.get('labels').entries(), ...service.get('annotations').entries()].filter(
    ([key, value]) => {
      // They become routes, and can hold password hashes.
      if (isTraefikLabel(key)) return value.skip()
      if (key.startsWith('caddy'))
        return service.get('labels').note("Caddy's labels create no routes; create an Ingress")
      return (
        /^(?:[a-z0-9.-]{1,253}\/)?[A-Za-z0-9](?:[\w.-]{0,61}[A-Za-z0-9])?$/.test(key) ||
        value.note('not copied: this is not a valid name for an annotation')
      )
    },
  )
  return Object.fromEntries(entries.map(([key, value]) => [key, value.text() ?? '']))
}

/** How often a failed container restarts. Undefined if it also restarts after a success. */
function retriesOf({ service, project }: ServiceContext, mustComplete: boolean): number | undefined {
  const policy = service.get('deploy').get('restart_policy')
  const restart = service.get('restart')
  if (policy.isSet) {
    restart.note('deploy.restart_policy is used instead')
    const condition = policy.get('condition').choice(['none', 'on-failure', 'any', 'always', 'unless-stopped'])
    if (condition === 'on-failure') return policy.get('max_attempts').count() || unlimited
    policy.get('max_attempts').note('applies only to the condition on-failure')
    return condition === 'none' ? 0 : undefined
  }
  const text = restart.text()
  if (text === undefined && !mustComplete)
    project.findings.add(
      'note',
      service.place,
      'stays stopped after an exit or a reboot; for a server, add restart: always',
    )
  if (text === undefined || text === 'no' || text === 'false') return 0
  if (text === 'always' || text === 'unless-stopped') return undefined
  const match =
    /^on-failure(?::(\d{1,9}))?$/.exec(text) ??
    restart.fail(`expected no, always, unless-stopped or on-failure, not "${text}"`)
  return Number(match[1]) || unlimited
}

function workloadOf(
  context: ServiceContext,
  template: PodTemplateSpec,
  replicas: number,
  mustComplete: boolean,
): ServicePlan['workload'] {
  const metadata = metadataOf(context)
  const backoffLimit = retriesOf(context, mustComplete)
  if (backoffLimit === undefined && mustComplete)
    context.service.fail('another service waits for it to complete, but it always restarts; set restart: "no"')
  if (backoffLimit === undefined || replicas === 0) {
    const selector = { matchLabels: { [serviceLabel]: context.name } }
    // Two versions must not use the same volumes and host ports at once.
    return {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas, strategy: { type: 'Recreate' }, selector, template },
    }
  }
  const spec = { ...template.spec!, restartPolicy: backoffLimit === 0 ? 'Never' : 'OnFailure' }
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: {
      parallelism: replicas,
      completions: replicas,
      backoffLimit,
      podReplacementPolicy: 'Failed',
      template: { ...template, spec },
    },
  }
}
