export { evictPods } from './drain.ts'
