/**
 * What is taken and may not be what was meant, by kind: clients print it. Upstream: WarningsOnCreate and
 * WarningsOnUpdate of each kind in pkg/registry.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { isEqualJson, type JsonObject } from '../../object/json-value.ts'
import type { JobSpec } from '../generated/types/batch-v1.ts'
import type * as core from '../generated/types/core-v1.ts'
import type { Ingress, NetworkPolicy } from '../generated/types/networking-v1.ts'
import type { ResourceSlice } from '../generated/types/resource-v1.ts'
import { compareQuantities } from '../quantity.ts'
import { dnsLabel } from '../validation/rule/format.ts'
import { warnOfAddress, warnOfRange } from './address.ts'
import { warnOfFormats, warnOfReservedName } from './extension.ts'
import { warnOfLabel } from './node-label.ts'
import { warnOfPod } from './pod.ts'
import { warnOfService } from './service.ts'
import { warnOfCapacity, warnOfClass, warnOfDriver, warnOfPvc, warnOfVolume } from './storage.ts'
import { warnOfPvcSize } from './volume.ts'
import type { Warn } from './warn.ts'

type Rule = (object: never, warn: Warn, current: JsonObject | undefined) => void

/** The template is looked at when anything but metadata and status changes. */
function ofTemplate(path: string, isNamed = true): Rule {
  return (object: JsonObject, warn, current) => {
    if (current && isEqualJson(object.spec, current.spec)) return
    const name = (object.metadata as { name?: string } | undefined)?.name ?? ''
    if (!current && isNamed) warnOfName(name, 'Pod names and hostnames', warn)
    const template = path.split('.').reduce((value: unknown, key) => (value as JsonObject | undefined)?.[key], object)
    if (template) warnOfPod(template, path, warn)
  }
}

function warnOfName(name: string, use: string, warn: Warn): void {
  const wrong = dnsLabel(name)
  if (wrong.length === 0) return
  const advice = `which can result in surprising behavior; a DNS label is recommended: [${wrong.join(' ')}]`
  warn(`metadata.name: this is used in ${use}, ${advice}`)
}

const ofStatefulSet = (({ spec }: { spec?: { volumeClaimTemplates?: core.PersistentVolumeClaim[] } }, warn) => {
  for (const [i, { spec: claim }] of (spec?.volumeClaimTemplates ?? []).entries()) {
    if (claim) warnOfPvcSize(claim, `spec.volumeClaimTemplates[${i}]`, warn)
  }
}) as Rule

function ofJob(path: string): Rule {
  return (object: JsonObject, warn, current) => {
    const spec = path.split('.').reduce((value: unknown, key) => (value as JsonObject)?.[key], object) as JobSpec
    if ((spec?.completions ?? 0) > 100_000 && (spec.parallelism ?? 0) > 10_000 && spec.completionMode === 'Indexed') {
      const many = 'a number of completions higher than 10^5 and a parallelism higher than 10^4'
      const effect = 'Kubernetes might not be able to track completedIndexes when a big number of indexes fail'
      warn(`${path}: In Indexed Jobs with ${many}, ${effect}`)
    }
    ofTemplate(`${path}.template`)(object as never, warn, current)
  }
}

function ofSecret({ type, data = {} }: core.Secret, warn: Warn): void {
  if (type !== 'kubernetes.io/tls') return
  const read = (key: string) => Buffer.from(data[key] ?? '', 'base64')
  try {
    const certificate = new X509Certificate(read('tls.crt'))
    if (certificate.checkPrivateKey(createPrivateKey(read('tls.key')))) return
    warn('tls: private key does not match public key')
  } catch {
    // The library's words could hold a part of the key.
    warn('tls: failed to read a certificate from tls.crt and its private key from tls.key')
  }
}

function ofServiceAccount({ metadata }: core.ServiceAccount, warn: Warn, current: JsonObject | undefined): void {
  const key = 'kubernetes.io/enforce-mountable-secrets'
  const before = (current as core.ServiceAccount | undefined)?.metadata?.annotations?.[key]
  if (metadata?.annotations?.[key] === undefined || before !== undefined) return
  const advice = 'prefer separate namespaces to isolate access to mounted secrets'
  warn(`metadata.annotations[${key}]: deprecated in v1.32+; ${advice}`)
}

function ofQuota({ spec }: core.ResourceQuota, warn: Warn, current: JsonObject | undefined): void {
  const hard = spec?.hard ?? {}
  for (const name of current ? [] : ['cpu', 'memory', 'ephemeral-storage']) {
    const asked = [`requests.${name}`, name].find((key) => hard[key] !== undefined && key !== 'ephemeral-storage')
    const [request, limit] = [asked && hard[asked], hard[`limits.${name}`]]
    if (request === undefined || limit === undefined || compareQuantities(request, limit) <= 0) continue
    warn(`ResourceQuota ${asked} (${request}) should be less than limits.${name} (${limit})`)
  }
}

function ofNode({ spec }: core.Node, warn: Warn): void {
  if (spec?.configSource) warn('spec.configSource: the feature is removed')
  if (spec?.externalID) warn('spec.externalID: this field is deprecated, and is unused by Kubernetes')
  for (const [i, range] of (spec?.podCIDRs ?? []).entries()) warnOfRange(range, `spec.podCIDRs[${i}]`, warn)
}

function ofIngress({ metadata, spec }: Ingress, warn: Warn, current: JsonObject | undefined): void {
  const key = 'kubernetes.io/ingress.class'
  if (current || metadata?.annotations?.[key] === undefined || spec?.ingressClassName !== undefined) return
  warn(`annotation ${JSON.stringify(key)} is deprecated, please use 'spec.ingressClassName' instead`)
}

function ofNetworkPolicy({ spec }: NetworkPolicy, warn: Warn): void {
  const peers = [
    ...(spec?.ingress ?? []).map(({ from }, i) => [from, `spec.ingress[${i}].from`] as const),
    ...(spec?.egress ?? []).map(({ to }, i) => [to, `spec.egress[${i}].to`] as const),
  ]
  for (const [list = [], path] of peers) {
    for (const [i, { ipBlock }] of list.entries()) {
      if (!ipBlock) continue
      warnOfRange(ipBlock.cidr, `${path}[${i}].ipBlock.cidr`, warn)
      for (const [j, range] of (ipBlock.except ?? []).entries()) {
        warnOfRange(range, `${path}[${i}].ipBlock.except[${j}]`, warn)
      }
    }
  }
}

function ofEndpoints({ subsets = [] }: core.Endpoints, warn: Warn): void {
  for (const [i, subset] of subsets.entries()) {
    for (const name of ['addresses', 'notReadyAddresses'] as const) {
      for (const [j, { ip }] of (subset[name] ?? []).entries())
        warnOfAddress(ip, `subsets[${i}].${name}[${j}].ip`, warn)
    }
  }
}

const ofPod = ((pod: core.Pod, warn, current) => {
  if (current) return
  warnOfName(pod.metadata?.name ?? '', "the Pod's hostname", warn)
  warnOfPod(pod, '', warn)
}) as Rule

const ofRuntimeClass = (({ scheduling }: { scheduling?: { nodeSelector?: object } }, warn) => {
  for (const key of Object.keys(scheduling?.nodeSelector ?? {})) warnOfLabel(key, 'scheduling.nodeSelector: ', warn)
}) as Rule

function ofResourceSlice({ spec: { driver } }: ResourceSlice, warn: Warn): void {
  if (driver === driver.toLowerCase()) return
  warn(`spec.driver: driver names should be lowercase; ${JSON.stringify(driver)} contains uppercase characters`)
}

/** By group and kind. */
const rules: Record<string, Rule[] | undefined> = {
  '/Pod': [ofPod],
  '/PodTemplate': [ofTemplate('template', false)],
  '/ReplicationController': [ofTemplate('spec.template')],
  'apps/Deployment': [ofTemplate('spec.template')],
  'apps/ReplicaSet': [ofTemplate('spec.template')],
  'apps/DaemonSet': [ofTemplate('spec.template', false)],
  'apps/StatefulSet': [ofTemplate('spec.template', false), ofStatefulSet],
  'batch/Job': [ofJob('spec')],
  'batch/CronJob': [ofJob('spec.jobTemplate.spec')],
  '/PersistentVolumeClaim': [warnOfPvc as Rule],
  '/PersistentVolume': [warnOfVolume as Rule],
  'storage.k8s.io/CSIDriver': [warnOfDriver as Rule],
  'storage.k8s.io/CSIStorageCapacity': [warnOfCapacity as Rule],
  'storage.k8s.io/StorageClass': [warnOfClass as Rule],
  '/Secret': [ofSecret as Rule],
  '/Service': [warnOfService as Rule],
  '/ServiceAccount': [ofServiceAccount as Rule],
  '/ResourceQuota': [ofQuota as Rule],
  '/Node': [ofNode as Rule],
  '/Endpoints': [ofEndpoints as Rule],
  'networking.k8s.io/Ingress': [ofIngress as Rule],
  'networking.k8s.io/NetworkPolicy': [ofNetworkPolicy as Rule],
  'node.k8s.io/RuntimeClass': [ofRuntimeClass],
  'resource.k8s.io/ResourceSlice': [ofResourceSlice as Rule],
  'apiextensions.k8s.io/CustomResourceDefinition': [warnOfFormats as Rule],
}

/** Of a valid object, defaults filled in, that is created, or replaces `current`. */
export function warnOf(
  object: JsonObject,
  { group, kind }: { group: string; kind: string },
  warn: Warn,
  current?: JsonObject,
): void {
  if (group === 'admissionregistration.k8s.io') warnOfReservedName(object, warn)
  for (const rule of rules[`${group}/${kind}`] ?? []) rule(object as never, warn, current)
}
