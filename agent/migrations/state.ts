import { knownFeatureLevel } from '../../mesh/log/codec/feature-level.ts'
import type { Declaration } from '../framework/state/declaration.ts'
import type { StoreKeys } from '../framework/state/store-keys.ts'

export const migrationKeys: StoreKeys = {
  kind: 'keys',
  prefix: 'migrations/',
  about: 'The feature level of each release that has migrated the objects of an upgraded or restored cluster.',
}

/** Exists once this release's migrations have run. From then on, a node needs no quorum to start. */
export const migratedKey = `${migrationKeys.prefix}${knownFeatureLevel}`

export const state = (): Declaration[] => [migrationKeys]
