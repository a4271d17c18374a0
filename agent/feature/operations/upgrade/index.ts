export { restartForUpgrade, superviseUpgrade } from './switch/launch.ts'
export { isOnTrial, RestartRequested, restart } from './switch/process.ts'
