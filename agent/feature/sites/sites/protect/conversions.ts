import { protectedClassName } from '../../../../../api/object/volume-kind.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { currentAuthor, runAs } from '../../../../framework/author/command-author.ts'
import type { RunningNode } from '../../../../framework/feature.ts'
import { convertCall } from '../../../data/volumes/index.ts'

/**
 * Converts the PVCs one after another, whether or not the command stays connected. A second request for a running
 * conversion only follows it. A failure ends the series, because every attempt may stop pods. Never rejects.
 */
export function convertAll(pvcs: readonly string[], admin: RunningNode['admin'], log: Logger): Promise<void> {
  return runAs(currentAuthor(), async () => {
    for (const pvc of pvcs) {
      try {
        const updates = await admin.call(convertCall, { pvc, storageClass: protectedClassName })
        if (!updates) throw new Error('the node is still starting')
        for await (const { result } of updates) if (result) log.info('a PVC was converted for skein protect', { pvc })
      } catch (error) {
        return log.warn('a PVC was not converted: run skein protect again', { pvc, error: (error as Error).message })
      }
    }
  })
}
