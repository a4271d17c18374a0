/** The provisioner in StorageClasses from k3s. Skein serves them unless the cluster runs that provisioner. */
export const rancherProvisioner = 'rancher.io/local-path'

export function provisionsFolders(provisioner: unknown): boolean {
  return provisioner === 'skein/local-path' || provisioner === rancherProvisioner
}
