/** Types for the part of saxen that Folio uses. It ships none. */
declare module "saxen" {
  export class Parser {
    on(
      event: "openTag",
      visit: (
        name: string,
        attributes: () => Readonly<Record<string, string>>,
        decoded: (text: string) => string,
      ) => void,
    ): this;
    on(event: "closeTag", visit: (name: string) => void): this;
    on(event: "text", visit: (text: string, decoded: (text: string) => string) => void): this;
    on(event: "cdata", visit: (text: string) => void): this;
    /** @throws Error for malformed XML */
    write(xml: string): this;
    end(): Error | null;
  }
}
