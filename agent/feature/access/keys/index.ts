export { chooseEntryNode } from './entry-node.ts'
