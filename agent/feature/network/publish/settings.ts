import type { ObjectCheck } from '../../../../api/object/object-check.ts'
import type { ResourceRef } from '../../../../api/object/resource-ref.ts'
import { ingresses, nodes, services } from '../../../../api/schema/generated/resources.ts'
import { metadataSettings } from '../../../framework/settings-checks.ts'
import type { Declaration } from '../../../framework/state/declaration.ts'
import { wordsOf } from './allow-list.ts'
import { nodesAnnotation, publishAnnotation } from './annotations.ts'
import type { Published } from './publication.ts'

/** A tenant's annotation can hold over 100,000 names, and each look-up blocks the API. */
const maxCheckedNodes = 1000

function publishAnnotations(resource: ResourceRef): ObjectCheck {
  return metadataSettings([resource], 'annotations', {
    async [publishAnnotation](_, object) {
      const { requestedRoutes } = await import('./publication.ts')
      return requestedRoutes({ kind: resource.kind, object } as Published).filter(
        (wanted) => typeof wanted === 'string',
      )
    },
    [nodesAnnotation]: (text, _, exists) =>
      wordsOf(text)
        .slice(0, maxCheckedNodes)
        .filter((name) => !exists(nodes, name))
        .map(
          (name) => `there is no node ${JSON.stringify(name.slice(0, 100))}: expected node names, separated by commas`,
        ),
  })
}

export const state = (): Declaration[] => [publishAnnotations(services), publishAnnotations(ingresses)]
