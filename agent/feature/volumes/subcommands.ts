export { describe } from './command/describe.ts'
export { list } from './command/list.ts'
export { promote } from './command/promote.ts'
export { purge, undelete } from './command/trash.ts'
