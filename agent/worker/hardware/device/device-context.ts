import type { Client } from '../../../../api/client/client.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PodRuntimeState } from '../../model/state.ts'
import type { PluginRegistry } from '../../plugin/plugin-registry.ts'
import type { RuntimeConnection } from '../../runtime/connection.ts'
import type { HardwareSettings } from '../allocation/settings.ts'

/** The subset of a PodWorker that device code uses. */
interface NodePod {
  readonly uid: string
  readonly pod: Pod
  readonly runtime: PodRuntimeState
  /** Undefined once the pod holds no node resources. */
  readonly claim: object | undefined
  event(type: 'Warning', reason: string, message: string, container: string): void
}

/** The worker's services that device managers depend on. */
export interface DeviceContext {
  client: Client
  connection: RuntimeConnection
  plugins: PluginRegistry
  clock: Clock
  log: Logger
  nodeName: string
  settings: HardwareSettings
  dataDirectory: string
  pods(): NodePod[]
  /** Called when devices are added, removed, allocated or released, or their health changes. */
  changed(): void
}
