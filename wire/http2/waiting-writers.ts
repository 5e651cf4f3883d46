/** Writers that wait for a buffer to drain. */
export class WaitingWriters {
  #resume: (() => void)[] = [];

  wait(): Promise<void> {
    return new Promise((resolve) => this.#resume.push(resolve));
  }

  release(): void {
    const resume = this.#resume;
    this.#resume = [];
    for (const resolve of resume) resolve();
  }
}
