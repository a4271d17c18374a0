import type { CustomResourceDefinition } from '../../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { IngressClass } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { controllerName } from '../model/classes.ts'
import { traefikClassName, traefikKinds } from '../model/traefik-kinds.ts'

export const traefikClass: IngressClass = {
  apiVersion: 'networking.k8s.io/v1',
  kind: 'IngressClass',
  metadata: { name: traefikClassName },
  spec: { controller: controllerName },
}

const routeColumns = [
  { name: 'Rule', type: 'string', jsonPath: '.spec.routes[0].match' },
  { name: 'Entry points', type: 'string', jsonPath: '.spec.entryPoints' },
  { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
]

/** They keep unknown fields, so that manifests for any Traefik release apply and no access rule is pruned. */
export const traefikCrds = (): CustomResourceDefinition[] =>
  traefikKinds.map(({ group, version, kind, resource }) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${resource}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural: resource },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: {
              type: 'object',
              properties: { spec: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
            },
          },
          additionalPrinterColumns: kind === 'IngressRoute' ? routeColumns : [],
        },
      ],
    },
  }))
