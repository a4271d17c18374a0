import { keyManagementLevel, siteLogLevel } from '../../../mesh/log/codec/feature-level.ts'
import { type Declaration, levelUse } from '../../framework/state/declaration.ts'

export const edgeNodesUse = levelUse(keyManagementLevel, 'adding edge nodes')
export const siteTokensUse = levelUse(siteLogLevel, 'creating an edge token for a site')

export const state = (): Declaration[] => [edgeNodesUse, siteTokensUse]
