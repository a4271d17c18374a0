import type { Client } from '../../../../../api/client/client.ts'
import type { Informer } from '../../../../../api/client/informer.ts'
import { createInformer } from '../../../../../api/client/reflector.ts'
import { configmaps } from '../../../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { settingsNamespace as namespace } from '../../../../framework/settings.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { isPublished } from './warnings.ts'

const name = 'skein-application-warnings'
const textFields = ['code', 'subject', 'severity', 'scope', 'text', 'remedy', 'line'] as const

/** The leader's findings. They are in a ConfigMap, so that every node shows them and the next leader continues with them. */
export class PublishedWarnings {
  readonly informer: Informer<ConfigMap>

  constructor(client: Client, log: Logger) {
    this.informer = createInformer(client, configmaps, { namespace, fieldSelector: `metadata.name=${name}`, log })
  }

  /** @param leaderTerm hides the findings of earlier terms, which the present leader has not confirmed */
  list(leaderTerm = 0): Warning[] {
    const { term, warnings = '[]' } = this.informer.list()[0]?.data ?? {}
    if (Number(term) < leaderTerm) return []
    try {
      return (JSON.parse(warnings) as Warning[]).filter(
        (one) => isPublished(one) && !one.isHealthCheck && textFields.every((key) => typeof one[key] === 'string'),
      )
    } catch {
      // It was edited by hand, and the leader overwrites it.
      return []
    }
  }

  /** Writes only a change. */
  async publish(client: Client, term: number, warnings: readonly Warning[]): Promise<void> {
    const [stored] = this.informer.list()
    const resource = client.resource(configmaps, namespace)
    const data = { term: String(term), warnings: JSON.stringify(warnings) }
    if (warnings.length === 0) {
      if (stored) await resource.delete(name)
    } else if (!stored) await resource.create({ metadata: { name }, data })
    else if (!Bun.deepEquals({ ...stored.data }, data)) await resource.update({ ...stored, data })
  }
}
