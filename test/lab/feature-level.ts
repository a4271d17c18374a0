import type { Server } from './server.ts'

export const featureLevelIn = (metrics: string): number => Number(/^skein_feature_level\S* (\d+)/m.exec(metrics)?.[1])

/** The cluster's feature level, as this server's replica has it. */
export const featureLevelOf = async (server: Server): Promise<number> =>
  featureLevelIn(await server.kubectl(['get', '--raw', '/metrics']))
