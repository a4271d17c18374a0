import type { Informer } from '../../../../api/client/informer.ts'
import { createInformer } from '../../../../api/client/reflector.ts'
import type { KubernetesObject } from '../../../../api/object/object.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import {
  configmaps,
  customresourcedefinitions,
  ingressclasses,
  ingresses,
  namespaces,
  secrets,
} from '../../../../api/schema/generated/resources.ts'
import { settingsNamespace as namespace } from '../../../framework/settings.ts'
import {
  controllerName,
  type Gateway,
  gatewayclasses,
  gateways,
  HostOwners,
  ingressRouteKinds,
  isOurIngress,
  ourIngressRoutes,
  routeKinds,
} from '../ingress/index.ts'
import { attemptIn, attemptSecretType } from './acme-attempts.ts'
import { gatewaySite, ingressSite, type Site } from './desired-certificates.ts'
import type { CertificateOptions } from './options.ts'
import { authoritySettings, domainsIn, type Issuer, issuerOf, issuerSecrets } from './settings.ts'

interface Selection {
  namespace?: string
  fieldSelector?: string
  labelSelector?: string
  isFrugal?: boolean
}

/** Watches all objects that certificates depend on. */
export function followSources({ client, log }: CertificateOptions, changed: () => void) {
  const followed = new Set<Pick<Informer<KubernetesObject>, 'stop' | 'synced'>>()
  let unsynced = 0
  const follow = <T extends KubernetesObject>(ref: ResourceRef<T>, selection: Selection = {}) => {
    const informer = createInformer(client, ref, { ...selection, log })
    informer.addHandler({ metadataOnly: true, added: changed, updated: changed, deleted: changed })
    followed.add(informer)
    unsynced++
    const settle = () => {
      unsynced--
      changed()
    }
    informer.synced().then(settle, settle)
    return informer
  }
  const all = {
    ingresses: follow(ingresses),
    classes: follow(ingressclasses),
    namespaces: follow(namespaces),
    definitions: follow(customresourcedefinitions, { isFrugal: true }),
    issuers: follow(secrets, { namespace, fieldSelector: `type=${issuerSecrets.type}` }),
    attempts: follow(secrets, { namespace, fieldSelector: `type=${attemptSecretType}` }),
    certificates: follow(secrets, { fieldSelector: 'type=kubernetes.io/tls' }),
    settings: follow(configmaps, { namespace, fieldSelector: `metadata.name=${authoritySettings}` }),
  }
  const custom = new Map<ResourceRef, Informer<KubernetesObject>>()
  const isServed = ({ resource, group, version }: ResourceRef) => {
    const { spec, status } = all.definitions.get(`${resource}.${group}`) ?? {}
    const isEstablished = status?.conditions?.some(({ type, status }) => type === 'Established' && status === 'True')
    return isEstablished && spec?.versions?.some(({ name, served }) => served && name === version)
  }
  /** Follows a kind for as long as it is defined. */
  const listCustom = <T extends KubernetesObject>(ref: ResourceRef<T>): T[] => {
    const informer = custom.get(ref)
    if (informer === undefined && isServed(ref)) custom.set(ref, follow(ref))
    if (informer !== undefined && !isServed(ref)) {
      informer.stop()
      followed.delete(informer)
      custom.delete(ref)
    }
    return (custom.get(ref)?.list() ?? []) as T[]
  }
  return {
    /** Undefined until all informers have synced, because a host may belong to an object that is not listed yet. */
    sites(): { sites: Site[]; owners: HostOwners } | undefined {
      const ourClasses = listCustom(gatewayclasses).filter(({ spec }) => spec?.controllerName === controllerName)
      const allGateways = listCustom(gateways)
      for (const ref of [...routeKinds, ...ingressRouteKinds]) listCustom(ref)
      if (unsynced > 0) return undefined
      const hasCertManager = all.definitions.get('certificates.cert-manager.io') !== undefined
      const hasDefaultCertificate = all.certificates.get(`${namespace}/skein-default-certificate`) !== undefined
      const where = (isOurs: boolean) => ({ isOurs, hasCertManager, hasDefaultCertificate })
      const classes = all.classes.list()
      const isOurGateway = ({ spec }: Gateway) =>
        ourClasses.some(({ metadata }) => metadata?.name === spec?.gatewayClassName)
      const sites = [
        ...all.ingresses.list().map((ingress) => ingressSite(ingress, where(isOurIngress(ingress, classes)))),
        ...allGateways.map((gateway) => gatewaySite(gateway, where(isOurGateway(gateway)))),
      ]
      const informers = new Map<ResourceRef, Informer<KubernetesObject>>([
        [ingresses, all.ingresses],
        [ingressclasses, all.classes],
        [namespaces, all.namespaces],
        ...custom,
      ])
      const objects = {
        list: <T>(ref: ResourceRef) => (informers.get(ref)?.list() ?? []) as T[],
        get: <T>(ref: ResourceRef, key: string) => informers.get(ref)?.get(key) as T | undefined,
      }
      sites.push(...ourIngressRoutes(objects).map((route) => ingressSite(route, where(true))))
      return { sites, owners: new HostOwners(objects) }
    },
    issuers: (): Issuer[] => all.issuers.list().map(issuerOf),
    /** The certificates that have an unfinished order or a back-off. */
    attemptKeys: () => all.attempts.list().flatMap((secret) => attemptIn(secret).key ?? []),
    domains: () => domainsIn(all.settings.list()[0]),
    certificates: all.certificates,
    stop() {
      for (const informer of followed) informer.stop()
    },
  }
}

export type Sources = ReturnType<typeof followSources>
