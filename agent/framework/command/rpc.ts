import { adminCall } from '../admin-rpc.ts'

export const nodeNameCall = adminCall('node-name').reads().delegable().returns<string>()

/** The node's running executable, without a packed token. */
export const executableCall = adminCall('node-executable').reads().streamsBytes()
