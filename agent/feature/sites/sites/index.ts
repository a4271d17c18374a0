export { standbyObstacle } from './standby/wait.ts'
