walrus_fuzz(fuzz_login SOURCES login_fuzz.cc LIBS walrus_access CORPUS corpus/login)
walrus_fuzz(fuzz_rights SOURCES rights_fuzz.cc LIBS walrus_text_admin CORPUS corpus/rights)
walrus_fuzz(fuzz_bearer SOURCES bearer_fuzz.cc LIBS walrus_access CORPUS corpus/bearer)
