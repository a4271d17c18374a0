import type { Client } from '../../../api/client/client.ts'
import type { Informer } from '../../../api/client/informer.ts'
import { createInformer } from '../../../api/client/reflector.ts'
import { configmaps } from '../../../api/schema/generated/resources.ts'
import type { ConfigMap } from '../../../api/schema/generated/types/core-v1.ts'
import type { Logger } from '../../../mesh/logger/logger.ts'

/** Reports every state of one ConfigMap in kube-system, and undefined when it is deleted. */
export function watchSystemConfigMap(
  { client, log }: { client: Client; log: Logger },
  name: string,
  changed: (configMap: ConfigMap | undefined) => void,
): Informer<ConfigMap> {
  const informer = createInformer(client, configmaps, {
    log,
    namespace: 'kube-system',
    fieldSelector: `metadata.name=${name}`,
  })
  informer.addHandler({ added: changed, updated: (_, now) => changed(now), deleted: () => changed(undefined) })
  return informer
}
