// The texts of page.html, page.css and page.js, which BUILD compiles into the program.
#ifndef GYRE_TOOLS_GYRED_PAGE_ASSETS_H_
#define GYRE_TOOLS_GYRED_PAGE_ASSETS_H_

namespace gyre {

extern const char kPageHtml[];
extern const char kPageCss[];
extern const char kPageJs[];

}  // namespace gyre

#endif  // GYRE_TOOLS_GYRED_PAGE_ASSETS_H_
