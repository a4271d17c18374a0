export { aliasedKeys, parseWithK3sNames } from './aliases.ts'
export { logIgnoredOptions, withK3sOptions } from './foreign-options.ts'
export { localKubeconfigCall } from './rpc.ts'
