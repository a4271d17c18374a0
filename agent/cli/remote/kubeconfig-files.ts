import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'

export type Environment = Record<string, string | undefined>

/** The files that kubectl would read: those of KUBECONFIG, or ~/.kube/config. Missing files are left out. */
export function kubeconfigFiles(env: Environment): string[] {
  const home = env.HOME || env.USERPROFILE
  const usual = home ? [join(home, '.kube', 'config')] : []
  return [...new Set(env.KUBECONFIG ? env.KUBECONFIG.split(delimiter) : usual)].filter((path) => existsSync(path))
}
