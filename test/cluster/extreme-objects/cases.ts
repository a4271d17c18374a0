/** The objects of one seed. Pure. */
import { nginx, traefik } from '../../../agent/feature/network/ingress/model/annotation-reader.ts'
import { annotationCatalogue as ofNginx } from '../../../agent/feature/network/ingress/nginx/catalogue.ts'
import { annotationCatalogue as ofTraefik } from '../../../agent/feature/network/ingress/traefik/catalogue.ts'
import type { ResourceRef } from '../../../api/object/resource-ref.ts'
import * as builtIn from '../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition, JSONSchemaProps } from '../../../api/schema/generated/types/apiextensions-v1.ts'
import { nameCatalogue } from '../../../scripts/reference-pages/label-catalogue.ts'
import { Random } from '../../random/random.ts'
import { exampleOf, longText, mutated } from './mutation.ts'
import { samples, settingKeys } from './samples.ts'

export interface Case {
  kind: string
  name: string
  /** The URL path of its resource. */
  collection: string
  object: object
  /** Written through the subresource afterwards. */
  status?: unknown
}

const annotations = [
  ...Object.values(nameCatalogue).flat(),
  ...ofNginx.keys().map((name) => [nginx + name, 'Ingress']),
  ...ofTraefik.keys().map((name) => [traefik + name, 'Ingress, Service']),
]

function kindOf(kind: string, crds: CustomResourceDefinition[]): ResourceRef & { schema?: JSONSchemaProps } {
  const { spec } = crds.findLast(({ spec }) => spec.names.kind === kind) ?? {}
  if (!spec) return (Object.values(builtIn) as ResourceRef[]).find((ref) => ref.kind === kind)!
  const { name: version, schema } = spec.versions[0]!
  return {
    kind,
    version,
    group: spec.group,
    resource: spec.names.plural,
    namespaced: spec.scope === 'Namespaced',
    schema: schema?.openAPIV3Schema,
  }
}

/** One object of each kind. Without a seed, they are the unchanged samples that the others refer to. */
export function casesOf(crds: CustomResourceDefinition[], seed?: number): Case[] {
  const random = new Random(seed ?? 0)
  return Object.entries(samples).map(([kind, choices]): Case => {
    const { group, version, resource, namespaced, schema } = kindOf(kind, crds)
    const name = kind === 'Upgrade' ? 'cluster' : seed === undefined ? 'base' : `seed-${seed}`
    const apiVersion = group ? `${group}/${version}` : version
    const scope = namespaced ? `/namespaces/${group === 'metallb.io' ? 'metallb-system' : 'default'}` : ''
    const about = { kind, name, collection: `/${group ? 'apis' : 'api'}/${apiVersion}${scope}/${resource}` }
    const body = JSON.parse(
      JSON.stringify(seed === undefined ? choices[0] : random.pick(choices)).replaceAll('NAME', name),
    )
    const metadata = {
      name,
      labels: { 'kubernetes.io/service-name': 'base' },
      annotations: {} as Record<string, string>,
    }
    if (seed === undefined) return { ...about, object: { ...body, apiVersion, kind, metadata } }
    const { spec, status } = schema?.properties ?? {}
    if (spec?.properties && random.chance(0.3)) body.spec = { ...(exampleOf(spec, random) as object), ...body.spec }
    const known = annotations.filter(([, kinds]) => kinds!.split(', ').includes(kind))
    for (const [key] of random.sample(known, random.below(4)))
      metadata.annotations[key!] = longText(random).slice(0, 80_000)
    const object = { ...mutated(body, schema, random), apiVersion, kind, metadata }
    return { ...about, object, status: status && mutated(exampleOf(status, random), status, random) }
  })
}

export function settingsCasesOf(seed: number): Case[] {
  const random = new Random(seed)
  return Object.entries(settingKeys).map(([name, keys]) => ({
    kind: 'ConfigMap',
    name,
    collection: '/api/v1/namespaces/kube-system/configmaps',
    object: { metadata: { name }, data: { [random.pick(keys)]: longText(random) } },
  }))
}
