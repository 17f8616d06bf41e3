using System.CommandLine;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Mirrors;

/// <summary>The flags that say where a mirror's source is, and what to copy.</summary>
internal static class MirrorOptions
{
    private const string PasswordVariable = "STREAMCOORD_SOURCE_PASSWORD";
    private const int PemBytesMax = 256 * 1024;

    private static readonly Option<string?> Kafka = new("--kafka")
    {
        Description = "The source's bootstrap servers, as the silos reach them.",
    };
    private static readonly Option<bool> Tls = new("--tls") { Description = "Connect to the source with TLS." };
    private static readonly Option<string?> Authority = new("--source-cacert")
    {
        Description = "A PEM file with the authorities to trust.",
    };
    private static readonly Option<string?> Certificate = new("--source-cert") { Description = "A PEM file with a client certificate." };
    private static readonly Option<string?> Key = new("--source-key") { Description = "A PEM file with its key." };
    private static readonly Option<string?> User = new("--source-user")
    {
        Description = $"The SASL user. The password is read from {PasswordVariable} or standard input.",
    };
    private static readonly Option<string?> Mechanism = new("--sasl-mechanism")
    {
        Description = "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (the default).",
    };
    private static readonly Option<string[]> Topics = new("--topic")
    {
        Description = "A name or regular expression. Can be repeated. Default: all.",
    };
    private static readonly Option<string[]> Excluded = new("--exclude") { Description = "Topics to leave out, in the same form." };
    private static readonly Option<string[]> ZNodes = new("--znodes")
    {
        Description = "A subtree of a StreamCoord source. Can be repeated.",
    };
    private static readonly Option<bool?> Groups = new("--groups") { Description = "Whether group offsets follow. Default true." };
    private static readonly Option<bool?> Acls = new("--acls") { Description = "Whether ACLs follow. Default true." };
    private static readonly Option<long?> Throttle = new("--throttle") { Description = "Bytes per second and silo; 0 for no limit." };

    private static readonly Option[] Login = [Tls, Authority, Certificate, Key, User, Mechanism];

    public static Command AddTo(Command command)
    {
        Array.ForEach<Option>([Kafka, .. Login, Topics, Excluded, ZNodes, Groups, Acls, Throttle], command.Add);
        return command;
    }

    public static async Task<MirrorDefinition> ReadAsync(Invocation call, bool needsSource)
    {
        if (call.Value(Kafka) is null && (needsSource || Login.Any(option => call.Arguments.GetResult(option) is { Implicit: false })))
        {
            throw CliException.Usage("Give the source with --kafka host:port, together with all of its TLS and login flags.");
        }
        return new MirrorDefinition(
            call.Value(Kafka) is { } servers ? await ReadSourceAsync(call, servers) : null,
            List(Topics),
            List(Excluded),
            List(ZNodes),
            call.Value(Groups),
            call.Value(Acls),
            call.Value(Throttle)
        );

        // An empty value clears the list.
        string[]? List(Option<string[]> option) =>
            call.Value(option) is [_, ..] values ? [.. values.Where(value => value.Length > 0)] : null;
    }

    private static async Task<MirrorConnection> ReadSourceAsync(Invocation call, string servers)
    {
        var source = new MirrorConnection(
            servers,
            call.Value(Tls),
            await ReadPemAsync(call, Authority),
            await ReadPemAsync(call, Certificate),
            await ReadPemAsync(call, Key),
            call.Value(Mechanism)
        );
        return call.Value(User) is not { } user
            ? source
            : source with
            {
                SaslMechanism = source.SaslMechanism ?? "SCRAM-SHA-512",
                User = user,
                Password = Environment.GetEnvironmentVariable(PasswordVariable) ?? await call.Terminal.ReadPasswordAsync(call.Stop),
            };
    }

    private static async Task<string?> ReadPemAsync(Invocation call, Option<string?> option)
    {
        try
        {
            return call.Value(option) is not { } path ? null
                : new FileInfo(path).Length <= PemBytesMax ? await File.ReadAllTextAsync(path, call.Stop)
                : throw CliException.Usage($"The file of {option.Name} exceeds 256 KiB. Give only the source's certificates.");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw CliException.Usage($"The file of {option.Name} cannot be read: {CliException.SentenceOf(failure)}");
        }
    }
}
