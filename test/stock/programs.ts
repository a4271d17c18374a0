import { unoptimisedProgram } from '../conformance/programs.ts'

/** Kubernetes' own programs, built once from its Go modules. */
export const stockPrograms = async () => ({
  kubelet: await unoptimisedProgram('kubelet'),
  'kube-apiserver': await unoptimisedProgram('kube-apiserver'),
  'kube-controller-manager': await unoptimisedProgram('kube-controller-manager'),
  'kube-scheduler': await unoptimisedProgram('kube-scheduler'),
})
