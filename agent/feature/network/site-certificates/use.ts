import { customresourcedefinitions, ingresses } from '../../../../api/schema/generated/resources.ts'
import type { Ingress } from '../../../../api/schema/generated/types/networking-v1.ts'
import { crdNameOf } from '../../../control/controller-runtime/built-in-crd.ts'
import type { Use } from '../../../framework/feature.ts'
import { certResolverOf, gateways, ingressRouteKinds } from '../ingress/light-index.ts'
import {
  addIssuerCall,
  addRestrictedIssuerCall,
  allowDomainCall,
  listCertificatesCall,
  removeIssuerCall,
  trustCall,
} from './rpc.ts'

const hasTls = (ingress: Ingress): boolean => Boolean(ingress.spec?.tls?.length || certResolverOf(ingress))

export const use = (): Use => ({
  objects: [
    { resource: ingresses, matches: (ingress) => hasTls(ingress as Ingress) },
    ...[gateways, ...ingressRouteKinds].map((kind) => ({ resource: customresourcedefinitions, name: crdNameOf(kind) })),
  ],
  calls: [addIssuerCall, addRestrictedIssuerCall, allowDomainCall, listCertificatesCall, removeIssuerCall, trustCall],
})
