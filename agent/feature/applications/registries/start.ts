import { setTimeout } from 'node:timers/promises'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { Secret } from '../../../../api/schema/generated/types/core-v1.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import type { Started } from '../../../framework/feature.ts'
import type { ValueOf } from '../../../framework/flags.ts'
import { createInformerOnUse, type InformerOnUse } from '../../../framework/lifecycle/informer-on-use.ts'
import { gauge } from '../../../framework/metrics.ts'
import { settingsNamespace } from '../../../framework/settings.ts'
import type { WorkerOptions } from '../../../worker/worker-options.ts'
import type { registryFlags } from './flags.ts'
import { localOptions, NodeRegistries } from './node-registries.ts'
import { registriesSecret } from './settings.ts'

interface Needs extends ComponentSources {
  options: ComponentSources['options'] & ValueOf<typeof registryFlags>
}

/** A node whose store cannot be read must still pull images. */
const syncTimeoutMs = 10_000

type Gives = Required<Pick<WorkerOptions, 'preparePull' | 'hasRewrites'>>

export async function start(node: Needs & { localApi: LocalApi }): Promise<Started<Gives>> {
  const selection = { namespace: settingsNamespace, name: registriesSecret, log: node.log }
  const { registry } = node.localApi
  const informer = createInformerOnUse(registry, node.localApi.client('system:skein:registries'), secrets, selection)
  return open(node, informer)
}

/** An edge node may not read the cluster's Secret, so it has only its own file. */
export async function startOnEdge(node: Needs): Promise<Started<Gives>> {
  return open(node, undefined)
}

function open({ options, directory }: Needs, informer: InformerOnUse<Secret> | undefined): Started<Gives> {
  const secret = () => informer?.list().find(({ type }) => type === 'Opaque')
  const registries = new NodeRegistries({ ...localOptions(options, directory), secret })
  let synced: Promise<unknown> | undefined
  return {
    gives: {
      hasRewrites: () => registries.hasRewrites,
      async preparePull(image, directories, containerd) {
        synced ??= Promise.race([informer?.synced(), setTimeout(syncTimeoutMs, undefined, { ref: false })])
        await synced
        const credentials = await registries.prepare(image, directories)
        // A rewrite is a redirect from loopback. The destination policy refuses it if the mirror is private or has no TLS.
        await containerd?.allowAllRedirects(registries.hasRewrites)
        return credentials
      },
    },
    metrics: () => [
      gauge(
        'skein_registries_mirrored',
        'Registries that have an entry under mirrors in registries.yaml.',
        registries.mirroredCount,
      ),
    ],
    warnings: () => registries.warnings(),
    stop() {
      informer?.stop()
      return registries.stop()
    },
  }
}
