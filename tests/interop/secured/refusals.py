"""A refused start lists all problems of the settings, and quotes no secret."""
from harness import check, check_equal, run_command
from secured.harness import check_in, write_secret


def one_refusal_lists_every_problem(site):
    junk = write_secret(site.home / "junk", "junk")
    settings = {"ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1", "ssl.keystore.location": site.home / "missing",
                "ssl.truststore.location": junk, "ssl.client.auth": "yes", "ssl.cipher.suites": "RC4",
                "ssl.principal.mapping.rules": "RULE:a/b", "admin.token": "short"}
    problems = ["TLSv1.1 is not supported", "TLSv1 is not supported", "No such file", "neither PEM", "'yes'",
                "RC4 is unknown", "a slash is missing", "openssl rand", "listener SASL_SSL: ssl.truststore.location",
                "sasl.enabled.mechanisms"]
    for more, refused in ({}, []), ({"ssl.keystore.locatoin": "a", "num.io.threads": "many"}, ["locatoin", "many"]):
        code, error = site.gyred(["SSL", "SASL_SSL"], settings | more).check_config()
        check_equal(code, 1, "exit code")
        for problem in problems + refused:
            check_in(problem, error)


def a_secret_that_a_space_parts_from_its_flag_is_not_quoted(site):
    def refusal(*arguments):
        code, output, error = run_command([site.binary, "--check_config", *arguments], ok=False)
        check(code == 1 and "S3CRET" not in output + error, f"{arguments}: exit code {code}: {error}")
        return error

    for flag in "--ssl_key_password", "--admin_token", "--listener.name.a.ssl.keystore.password":
        for secret in "S3CRET", "-S3CRET", "--S3CRET=1", "1 S3CRET":
            check_in("argument 3: the text after " + flag, refusal(flag + "=", secret))
            flags = write_secret(site.home / "flags", f"{flag}=\n\n  {secret}\n")
            check_in("flags:3: the text after " + flag, refusal(f"--flagfile={flags}"))
        for arguments in [flag, "S3CRET"], [flag, "=", "S3CRET"], [flag, "=S3CRET"], [flag + "=${env:A}", "S3CRET"]:
            refusal(*arguments)
    check_in("did you mean --listeners?", refusal("--ssl_key_password_file=a", "--lisetners=a"))


ALL = [one_refusal_lists_every_problem, a_secret_that_a_space_parts_from_its_flag_is_not_quoted]
