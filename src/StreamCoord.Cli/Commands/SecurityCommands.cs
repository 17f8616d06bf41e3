using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Log.Storage;
using StreamCoord.Problems;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that prepare a secure cluster, and say what is open.</summary>
internal static class SecurityCommands
{
    private static readonly Argument<string> Target = new("directory") { Description = "A directory that does not exist yet." };

    public static CommandGroup All() =>
        new(
            "security",
            "Secure a cluster, and check what is open.",
            [
                (
                    new Command("init", "Make the CA, the cluster secret and the administrator's password for a cluster.") { Target },
                    InitAsync
                ),
                (
                    new Command(
                        "check",
                        "List ports, open znodes, and what authorization would deny. Exits with 1 if a port, subtree or option is open."
                    ),
                    CheckAsync
                ),
            ]
        );

    private static Task<int> InitAsync(Invocation call)
    {
        var files = new SecurityFiles(
            Path.TrimEndingDirectorySeparator(Path.GetFullPath(call.Value(Target) is "" ? "." : call.Value(Target)))
        );
        if (DiskPaths.Exists(files.Root))
        {
            throw new CliException(ExitCodes.Refused, $"'{files.Root}' exists, and was not changed. Name a new directory.");
        }
        files.Create(call.Terminal.Time.GetUtcNow());
        call.Print(
            new
            {
                Directory = files.Root,
                Cacert = files.Authority,
                User = SecurityFiles.Administrator,
                PasswordFile = files.Password,
            },
            $"""
            Created {files.Root}. Give every silo a copy, and start it with --secure.
            Unless the copy is the folder 'security' in the silo's data directory, also pass --secrets DIRECTORY.
            Clients need only ca.pem. The user {SecurityFiles.Administrator} has the password in admin.password.
            """.Split('\n')
        );
        return Task.FromResult(ExitCodes.Done);
    }

    private static async Task<int> CheckAsync(Invocation call)
    {
        SecurityCheck check = await call.SendAsync(AccessApi.Check(subtrees: true));
        call.Print(check, () =>
        {
            var columns = new Columns("BROKER", "PORT", "ADDRESS", "TLS", "WITHOUT-LOGIN");
            foreach (SiloPort port in check.Ports)
            {
                columns.Add(port.Broker, port.Protocol, port.Address, port.IsEncrypted ? "yes" : "no", port.Anonymous);
            }
            columns.WriteTo(call.Out);
            Explain(check).Select(ForeignText.OneLine).ToList().ForEach(call.Out.WriteLine);
        });
        return check.IsSecure ? ExitCodes.Done : ExitCodes.Refused;
    }

    private static string[] Explain(SecurityCheck check) =>
        [
            "",
            check.IsSecure ? "Every port needs TLS and a login." : "The cluster is not fully secured.",
            .. check.Warnings,
            .. check
                .Ports.Where(port => port.Remedy is not null)
                .Select(port => $"To close {port.Protocol}, set {port.Remedy}.")
                .Distinct(),
            .. Section(
                "Authorization would deny:",
                check.WouldDeny.Select(each => $"{each.Reason} Last {each.AgeSeconds} s ago, from {string.Join(", ", each.Hosts)}.")
            ),
            .. Section("To allow them:", check.WouldDeny.Select(each => each.Command).OfType<string>()),
            .. Section(
                "Every user can change these znodes. To give a subtree an owner, replace <user> with the user of its app. "
                    + "Finish an upgrade first. Other users and change topics then need a grant (acls add --subtree):",
                // A shell refuses this placeholder. With a valid name, a pasted line would lock the app out.
                (check.OpenSubtrees ?? []).Select(path =>
                    $"streamcoord znodes setAcl -R {ProblemKind.Escape(path)} sasl:Owner:<user>:cdrwa"
                )
            ),
        ];

    private static string[] Section(string title, IEnumerable<string> lines) =>
        lines.Select(line => $"  {line}").ToArray() is [_, ..] some ? ["", title, .. some] : [];
}
