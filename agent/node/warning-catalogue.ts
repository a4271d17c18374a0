import { catalogueOf, type WarningKind } from '../framework/warning.ts'
import { nodeFeatures } from './features.ts'

/** Every warning that a node of this release can raise, sorted by code. */
export function warningCatalogue(): Promise<WarningKind[]> {
  return catalogueOf(nodeFeatures.features.flatMap(({ warnings }) => warnings?.() ?? []))
}
