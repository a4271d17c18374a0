/** What `kubectl apply` prints. It comes from the code that plans the routes, so the two cannot disagree. */

import { keyOf } from '../../../../../api/client/reflector.ts'
import type { Finding, StoredObjects } from '../../../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../../../api/object/resource-ref.ts'
import {
  configmaps,
  customresourcedefinitions,
  ingressclasses,
  ingresses,
  namespaces,
} from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { accessRulesOf } from '../../../../../api/schema/warning/ingress-access.ts'
import { invalidValue, warningAbout } from '../../../../framework/settings-checks.ts'
import { isProtective, readIngressAnnotations } from '../ingresses/annotations.ts'
import { AnnotationReader, nginx } from '../model/annotation-reader.ts'
import { MissingObject } from '../model/checks.ts'
import { isOurIngress } from '../model/classes.ts'
import { nginxSettingsKey, settingsKey } from '../model/setting-names.ts'
import { Sources } from '../model/sources.ts'
import type { TraefikObject } from '../model/traefik-kinds.ts'
import { clusterSettings, hasNginxController, readSettings, restrictsAccess } from '../nginx/config-map.ts'
import { isPublic } from '../traefik/references.ts'
import { protectiveKeys } from '../traefik/router-annotations.ts'
import { droppedSettings } from './settings-gaps.ts'

/** A warning is cut off after 1,024 characters. */
const maxListLength = 850

/** A Middleware or TLSOption without its content, which the user may not be allowed to read. It gets its own warnings. */
function outlineOf(
  stored: StoredObjects,
  ref: ResourceRef,
  namespace: string,
  name: string,
): TraefikObject | undefined {
  const found =
    stored.get(customresourcedefinitions, '', `${ref.resource}.${ref.group}`) &&
    stored.get(ref, namespace, name)?.object
  if (!found || isPublic(found)) return found
  return { kind: ref.kind, metadata: { namespace, name }, spec: ref.kind === 'Middleware' ? { chain: {} } : {} }
}

/** Secrets, Services and other ConfigMaps seem to be missing, because the user may not be allowed to read them. */
export function admissionSources(stored: StoredObjects, clusterDomain: string, written: Ingress[] = []): Sources {
  const isVisible = (ref: ResourceRef, key: string) =>
    ref === namespaces || (ref === configmaps && [settingsKey, nginxSettingsKey].includes(key))
  const objects = {
    list: <T>(ref: ResourceRef) =>
      (ref === ingresses ? [...stored.list(ref), ...written] : ref === ingressclasses ? stored.list(ref) : []) as T[],
    get<T>(ref: ResourceRef, key: string) {
      const [name = '', namespace = ''] = key.split('/').reverse()
      if (ref.group.startsWith('traefik.')) return outlineOf(stored, ref, namespace, name) as T
      return (isVisible(ref, key) ? stored.get(ref, namespace, name)?.object : undefined) as T
    },
    slicesOf: () => [],
  }
  return new Sources(objects, {
    clusterDomain,
    nodeName: '',
    serviceCidr: '',
    hostAddresses: [],
    reservedPorts: [],
    unloadable: new Set(),
    nowMs: 0,
  })
}

/** Names all keys in few warnings, because only a few are shown. */
export function ignoredFindings(field: string, keys: readonly string[]): Finding[] {
  return [...Map.groupBy(keys, (key) => key.slice(0, key.indexOf('/') + 1))].flatMap(([prefix, group]) => {
    let length = 0
    const lists = Map.groupBy(
      group.map((key) => key.slice(prefix.length)),
      (name) => {
        length += name.length + 2
        return Math.floor(length / maxListLength)
      },
    )
    return [...lists.values()].map((names) =>
      warningAbout(field, `Skein's ingress proxy ignores ${prefix}${names.join(', ')}`),
    )
  })
}

const errorsOf = ({ bad }: AnnotationReader) =>
  [...bad].filter(([key, error]) => protectiveKeys.includes(key) || !(error instanceof MissingObject))

export function ingressFindings(ingress: Ingress, stored: StoredObjects, clusterDomain: string): Finding[] {
  const sources = admissionSources(stored, clusterDomain, [{ ...ingress }])
  if (!isOurIngress(ingress, sources.objects.list(ingressclasses))) return []
  const reader = new AnnotationReader(ingress)
  const { canary } = readIngressAnnotations(ingress, sources, clusterSettings(sources), reader)
  // The API itself warns of these.
  const closing = new Set(accessRulesOf(ingress.metadata?.annotations).unenforced.map(({ key }) => key))
  const unusable = errorsOf(reader)
    .filter(([key]) => !closing.has(key))
    .map(([key, { message }]) =>
      warningAbout(
        `metadata.annotations[${key}]`,
        `${isProtective(key) ? 'every request is refused with 503' : 'is ignored'}: ${message}`,
      ),
    )
  if (
    canary &&
    Object.keys(ingress.metadata?.annotations ?? {}).some((key) => /-source-range$|\/auth-(url|secret)$/.test(key))
  )
    unusable.push(
      warningAbout(
        'metadata.annotations',
        'a canary has the access rules of its main Ingress, and its own are ignored',
      ),
    )
  // ingress-nginx lets a canary choose its pods in its own way.
  for (const key of [`${nginx}affinity`, `${nginx}upstream-hash-by`])
    if (canary && ingress.metadata?.annotations?.[key])
      unusable.push(
        warningAbout(`metadata.annotations[${key}]`, 'is ignored: a canary uses the value of its main Ingress'),
      )
  return [
    ...unusable,
    ...ignoredFindings(
      'metadata.annotations',
      reader.unread.filter((key) => !closing.has(key)),
    ),
  ]
}

/** Skein's own ConfigMap is refused for a bad value. ingress-nginx's only gets warnings. */
export function settingsFindings(object: ConfigMap, stored: StoredObjects, clusterDomain: string): Finding[] {
  const [key, data] = [keyOf(object), object.data ?? {}]
  const sources = admissionSources(stored, clusterDomain)
  if (key !== settingsKey && hasNginxController(sources.objects)) return []
  if (key !== settingsKey && sources.objects.get(configmaps, settingsKey))
    return [warningAbout('data', `Skein's ingress proxy reads the ConfigMap ${settingsKey} instead`)]
  const settings = readSettings(key, data, sources)
  // Defaults are parsed with each Ingress, so they are tried on an empty one.
  const trial = new AnnotationReader({}, settings.defaults)
  readIngressAnnotations({ metadata: { name: '', namespace: object.metadata!.namespace } }, sources, settings, trial)
  const nameOf = (annotation: string) => annotation.slice(nginx.length).split(' ')[0]!
  const findings = [...errorsOf(settings.reader), ...errorsOf(trial)].map(([annotation, { message }]) => {
    const name = nameOf(annotation).replace(/^auth-/, 'global-auth-')
    if (key === settingsKey)
      return invalidValue(
        `data[${name}]`,
        data[name] ?? '',
        message,
        (old) => (old as ConfigMap).data?.[name] === data[name],
      )
    return warningAbout(
      `data[${name}]`,
      `${restrictsAccess(name) ? 'requests to Ingresses are refused with 503' : 'is ignored'}: ${message}`,
    )
  })
  if (settings.proxy.trusted && !data['proxy-real-ip-cidr'])
    findings.push(
      warningAbout(
        'data[proxy-real-ip-cidr]',
        "is not set, so any client can forge its address: list your proxies' addresses",
      ),
    )
  return [
    ...findings,
    ...(key === settingsKey ? droppedSettings(data, sources.objects) : []),
    ...ignoredFindings('data', settings.reader.unread.filter((one) => !settings.reader.bad.has(one)).map(nameOf)),
  ]
}
