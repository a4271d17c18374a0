export { standbyObstacle } from './standby-obstacle.ts'
