import { createInformer } from '../../../../api/client/reflector.ts'
import { customresourcedefinitions, ingresses } from '../../../../api/schema/generated/resources.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { certResolverOf, gateways, ingressRouteKinds } from '../ingress/index.ts'
import type { CertificateController } from './controller.ts'
import type { CertificateOptions } from './options.ts'

export interface Certificates {
  /** Set once any object may need a certificate. */
  readonly controller: CertificateController | undefined
  stop(): Promise<void>
}

/** For one term of a leader. The controller is loaded with the first Ingress that has TLS, or with the Gateway or IngressRoute CRD. */
export function startCertificates(options: CertificateOptions): Certificates {
  const { client, log } = options
  const sites = createInformer(client, ingresses, { log })
  const crds = [gateways, ...ingressRouteKinds].map(({ resource, group }) =>
    createInformer(client, customresourcedefinitions, { fieldSelector: `metadata.name=${resource}.${group}`, log }),
  )
  let controller: CertificateController | undefined
  let loading: Promise<void> | undefined
  const stopWaiting = () => {
    sites.stop()
    for (const crd of crds) crd.stop()
  }
  const load = () => {
    loading ??= import('./controller.ts').then(({ CertificateController }) => {
      stopWaiting()
      controller = new CertificateController(options)
    })
  }
  const look = (ingress: Ingress) => (ingress.spec?.tls?.length || certResolverOf(ingress)) && load()
  sites.addHandler({ added: look, updated: (_, ingress) => look(ingress) })
  for (const crd of crds) crd.addHandler({ added: load })
  return {
    get controller() {
      return controller
    },
    async stop() {
      stopWaiting()
      await loading
      await controller?.stop()
    },
  }
}
