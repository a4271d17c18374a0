import { adminCall } from '../admin-rpc.ts'

export const nodeNameCall = adminCall('node-name').reads().delegable().returns<string>()
