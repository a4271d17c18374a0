export { nodeStatusCall } from './rpc.ts'
export { statusOfNode } from './status.ts'
