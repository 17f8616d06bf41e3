using System.CommandLine;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Mirrors;

/// <summary>The flags that say how the silos reach another Kafka cluster.</summary>
/// <param name="role">What the flags call that cluster: source or target.</param>
/// <param name="passwordVariable">The environment variable with the password or the client secret.</param>
internal sealed class ConnectionOptions(string role, string passwordVariable)
{
    private readonly Option<string?> _kafka = new("--kafka") { Description = $"The {role}'s bootstrap servers, as the silos reach them." };
    private readonly Option<bool> _tls = new("--tls") { Description = $"Connect to the {role} with TLS." };
    private readonly Option<string?> _authority = new($"--{role}-cacert") { Description = "A PEM file with the authorities to trust." };
    private readonly Option<string?> _certificate = new($"--{role}-cert") { Description = "A PEM file with a client certificate." };
    private readonly Option<string?> _key = new($"--{role}-key") { Description = "A PEM file with its key." };
    private readonly LoginOptions _login = new(role, passwordVariable);

    public Option[] All => [_kafka, _tls, _authority, _certificate, _key, .. _login.All];

    /// <summary>Returns null if none of the flags is given and none is required.</summary>
    public async Task<MirrorConnection?> ReadAsync(Invocation call, bool isRequired)
    {
        if (call.Value(_kafka) is not { } servers)
        {
            return isRequired || All.Any(option => call.Arguments.GetResult(option) is { Implicit: false })
                ? throw CliException.Usage($"Give the {role} with --kafka host:port, together with all of its TLS and login flags.")
                : null;
        }
        var connection = new MirrorConnection(
            servers,
            call.Value(_tls),
            await FlagFiles.ReadPemAsync(call, _authority),
            await FlagFiles.ReadPemAsync(call, _certificate),
            await FlagFiles.ReadPemAsync(call, _key)
        );
        return await _login.ReadAsync(call, connection);
    }
}
