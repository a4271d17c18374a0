import { authorAnnotation, type Credential } from '../../../../api/object/user.ts'
import type { ControlContext } from '../../../control/controller-runtime/context.ts'
import type { HelmChartConfig } from './shared/kind.ts'

/** Why no Job may run for this HelmChart, HelmChartConfig or SiteStack. Objects from manifests and earlier releases have no author. */
export async function authorRefusal(
  { checkCredential }: ControlContext,
  object: Pick<HelmChartConfig, 'kind' | 'metadata'> | undefined,
): Promise<string | undefined> {
  const text = object?.metadata.annotations?.[authorAnnotation]
  if (text === undefined) return undefined
  const credential = parseAuthor(text)
  const reason = credential ? await checkCredential?.(credential) : 'the author is unknown'
  return (
    reason &&
    `${reason}: review the ${object!.kind}, and remove its annotation ${authorAnnotation} to become its author`
  )
}

function parseAuthor(text: string): Credential | undefined {
  try {
    const credential = JSON.parse(text)
    return typeof credential.name === 'string' ? credential : undefined
  } catch {
    // An earlier release stored any text.
    return undefined
  }
}
