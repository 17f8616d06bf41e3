using System.Net;
using StreamCoord.Gateway.Http;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="HttpGatewayOptions"/>, where the options are documented.</summary>
internal static class HttpSettings
{
    public static HttpGatewayOptions Read(SettingsReader settings, ListenerOptions listeners)
    {
        IPAddress address = listeners.Http.Address;
        string? hosts = settings.Text("Http:AllowedHosts", accepted: "host names, separated by semicolons");
        if (
            hosts is null
            && IPAddress.IsLoopback(address)
            && listeners.All.FirstOrDefault(other =>
                other.Key is ListenerOptions.HttpSecureKey or ListenerOptions.SchemasKey && !IPAddress.IsLoopback(other.Endpoint.Address)
            )
                is ({ } key, { } exposed)
        )
        {
            throw SettingsReader.Refuse(
                key,
                exposed.ToString(),
                $"with StreamCoord:{ListenerOptions.HttpKey} on a loopback address it needs StreamCoord:Http:AllowedHosts, "
                    + $"the host names that clients use, such as localhost;{Environment.MachineName}"
            );
        }
        return settings.BindUnchecked(
            new HttpGatewayOptions
            {
                AllowedHosts = hosts ?? (IPAddress.IsLoopback(address) ? $"localhost;127.0.0.1;[::1];{address}" : null),
                AllowedOrigins = settings.Text("Http:AllowedOrigins", accepted: "origins, separated by semicolons"),
            }
        );
    }
}
