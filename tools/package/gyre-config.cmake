# find_package(gyre) defines the target gyre::gyre, which also asks for C++20, and gyre::tls.
if(NOT TARGET gyre::gyre)
  # REALPATH, because CMake may find this file through the link /lib.
  get_filename_component(_gyre_here "${CMAKE_CURRENT_LIST_DIR}" REALPATH)
  get_filename_component(_gyre_prefix "${_gyre_here}/../../.." ABSOLUTE)
  add_library(gyre::gyre STATIC IMPORTED)
  set_target_properties(gyre::gyre PROPERTIES IMPORTED_LOCATION "${_gyre_prefix}/lib/libgyre.a")
  target_include_directories(gyre::gyre INTERFACE "${_gyre_prefix}/include/gyre")
  target_compile_features(gyre::gyre INTERFACE cxx_std_20)
  target_link_libraries(gyre::gyre INTERFACE @LIBS@)
  add_library(gyre::tls STATIC IMPORTED)
  set_target_properties(gyre::tls PROPERTIES IMPORTED_LOCATION "${_gyre_prefix}/lib/libgyre-tls.a")
  target_link_libraries(gyre::tls INTERFACE gyre::gyre -lssl -lcrypto -lre2)
endif()
