using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;
using StreamCoord.Logins;

namespace StreamCoord.Cli.Commands;

/// <summary>Prints the settings with which a client reaches this cluster and logs in.</summary>
internal static class ConnectCommand
{
    private static readonly string[] PasswordLogins = ["SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "password"];

    private static readonly Argument<string> User = new("user") { Description = "The user's name." };
    private static readonly Option<string> Client = new Option<string>("--for")
    {
        Description = "The kind of client.",
        Required = true,
    }.AcceptOnlyFromAmong("java", "librdkafka", "kcat", "zookeeper", "dotnet");
    private static readonly Option<bool> WithPassword = new("--with-password")
    {
        Description = "Read the password from standard input, and fill it in.",
    };

    public static CommandGroup All() =>
        new(null, "", [(new Command("connect", "Print a client's settings for a user.") { User, Client, WithPassword }, RunAsync)]);

    private static async Task<int> RunAsync(Invocation call)
    {
        (string client, string user) = (call.Value(Client)!, call.Value(User));
        string protocol = client is "zookeeper" or "dotnet" ? client : "kafka";
        IReadOnlyList<string> stored = (await call.SendAsync(AccessApi.Users())).Users.FirstOrDefault(each => each.Name == user)?.Mechanisms
            ?? PasswordLogins;
        SiloPort[] ports =
        [
            .. (await call.SendAsync(AccessApi.Check()))
                .Ports.Where(port => port.Protocol == protocol)
                .OrderByDescending(port => (LoginOf(port) is not null, port.IsEncrypted))
                .DistinctBy(port => port.Broker),
        ];
        if (ports is not [var first, ..] || (LoginOf(first) is null && first.Remedy is null))
        {
            throw new CliException(
                ExitCodes.Refused,
                $"No {protocol} port takes a password. Run 'streamcoord security check' to list the ports."
            );
        }
        string password = call.Value(WithPassword)
            ? await call.Terminal.ReadPasswordAsync(call.Stop) ?? throw CliException.Usage("There is no password on standard input.")
            : "PASSWORD";
        var settings = new ClientSettings(
            [.. ports.Select(port => port.Address)],
            first.IsEncrypted,
            call.Gateway.Authorities is { } file ? Path.GetFullPath(file) : null,
            LoginOf(first),
            user,
            password
        );
        string text = string.Join(
            '\n',
            client switch
            {
                "java" => settings.ForJava(),
                "librdkafka" => settings.ForLibrdkafka(),
                "kcat" => settings.ForKcat(),
                "zookeeper" => settings.ForZooKeeper(),
                _ => settings.ForDotNet((await call.SendAsync(AccessApi.Me())).ClusterId),
            }
        );
        call.Print(new { Client = client, Settings = text }, () => call.Out.WriteLine(text));
        if (stored == PasswordLogins && settings.Mechanism is not null)
        {
            await call.Terminal.Error.WriteLineAsync(
                $"No user '{user}' is stored. Unless the silos' options have it, run 'streamcoord users set'."
            );
        }
        if (
            settings is { HasTls: true, Authorities: { } path }
            && CertificateFiles.ReadAll(await File.ReadAllBytesAsync(path, call.Stop)).All(each => each.Subject != each.Issuer)
        )
        {
            await call.Terminal.Error.WriteLineAsync(
                $"'{path}' has no root CA, which most clients need. Name the root's file with --cacert."
            );
        }
        return ExitCodes.Done;

        // A stored user may have only one of the SCRAM mechanisms.
        string? LoginOf(SiloPort port) =>
            PasswordLogins.Intersect(port.Logins).FirstOrDefault(login => login is "PLAIN" or "password" || stored.Contains(login));
    }
}
