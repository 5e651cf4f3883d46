/** `promise` resolves with the first error that any component of the member reports through `tell`. */
export class Failure {
  readonly promise: Promise<Error>;
  #resolve: (error: Error) => void = () => {};
  constructor() {
    this.promise = new Promise((resolve) => (this.#resolve = resolve));
  }
  tell(error: Error): void {
    this.#resolve(error);
  }
}
