export { statusOfNode } from './status.ts'
