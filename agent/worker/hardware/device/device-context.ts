import type { Client } from '../../../../api/client/client.ts'
import type { Pod } from '../../../../api/schema/generated/types/core-v1.ts'
import type { Clock } from '../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import type { PodRuntimeState } from '../../model/state.ts'
import type { PluginRegistry } from '../../plugin/plugin-registry.ts'
import type { RuntimeConnection } from '../../runtime/connection.ts'
import type { HardwareSettings } from '../allocation/settings.ts'

/** What is needed of a pod's actor. */
interface NodePod {
  readonly uid: string
  readonly pod: Pod
  readonly runtime: PodRuntimeState
  /** Undefined once it takes nothing of the node. */
  readonly claim: object | undefined
  event(type: 'Warning', reason: string, message: string, container: string): void
}

/** What those who hand out devices need of the worker. */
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
  /** Devices have come or gone, were taken or given back, or their health is another. */
  changed(): void
}
