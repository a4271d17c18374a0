import type { PodTemplateSpec } from '../../../../api/schema/generated/types/core-v1.ts'

/** A StatefulSet, or the `data` of one of its revisions. */
interface WithTemplate {
  spec?: { template?: PodTemplateSpec }
}

function specWithoutRestart(object: unknown): object {
  const { spec } = (object ?? {}) as WithTemplate
  const metadata = spec?.template?.metadata
  const annotations = { ...metadata?.annotations, 'kubectl.kubernetes.io/restartedAt': undefined }
  return { ...spec, template: { ...spec?.template, metadata: { ...metadata, annotations } } }
}

/** Whether the two specs are equal, apart from the annotation that `kubectl rollout restart` sets. */
export const isSameButForRestart = (a: unknown, b: unknown): boolean =>
  Bun.deepEquals(specWithoutRestart(a), specWithoutRestart(b))
