export { parseWithK3sNames } from './aliases.ts'
export { localKubeconfigCall } from './rpc.ts'
