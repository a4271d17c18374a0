import { existsSync } from 'node:fs'
import { configmaps, nodes } from '../../../../../api/schema/generated/resources.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { Use } from '../../../../framework/feature.ts'
import { settingsNamespace } from '../../../../framework/settings.ts'
import { changeSettingsCall, nodeValuesCall, settingsRolloutCall } from './rpc.ts'
import { nodeSettingsName, reportAnnotation } from './settings.ts'

export const useOnEdge = ({ directory }: { directory: DataDirectory }): Use => ({
  isNeeded: existsSync(directory.clusterSettings),
  objects: [
    { resource: configmaps, namespace: settingsNamespace, name: nodeSettingsName },
    // After the ConfigMap is deleted, nodes still need turns to give up their settings.
    { resource: nodes, matches: ({ metadata }) => metadata.annotations?.[reportAnnotation] !== undefined },
  ],
  calls: [nodeValuesCall],
})

export const use = (node: { directory: DataDirectory }): Use => ({
  ...useOnEdge(node),
  calls: [nodeValuesCall, settingsRolloutCall, changeSettingsCall],
})
