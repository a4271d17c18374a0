export { restartForUpgrade, superviseUpgrade } from './switch/launch.ts'
export { isOnTrial, RestartRequested } from './switch/process.ts'
