/** The pod requests something that its image or this node does not allow: CreateContainerConfigError. */
export class SecurityError extends Error {
  override readonly name = 'SecurityError'
}
