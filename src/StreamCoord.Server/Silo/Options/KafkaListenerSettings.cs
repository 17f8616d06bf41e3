using System.Net;
using System.Text.RegularExpressions;
using StreamCoord.Gateway.Kafka.Clients;

namespace StreamCoord.Silo.Options;

/// <summary>The Kafka listener configuration: a single endpoint, or named listeners in Kafka's notation. Immutable.</summary>
internal sealed partial class KafkaListenerSettings
{
    public const string EndpointKey = "Kafka:Endpoint";
    private const string SecurityKey = "Kafka:Security";
    private const string ListenersKey = "Kafka:Listeners";
    private const string AdvertisedKey = "Kafka:AdvertisedListeners";
    private const string MapKey = "Kafka:ListenerSecurityProtocolMap";
    private const string Securities = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";

    /// <summary>The names of the non-Kafka listeners in a broker's znode.</summary>
    private static readonly string[] Reserved = ["HTTP", "SILO", "GATEWAY"];

    /// <summary><c>Kafka:Endpoint</c>: the Kafka listener, if there is only one.</summary>
    /// <value>127.0.0.1:9092.</value>
    public required IPEndPoint Endpoint { get; init; }

    /// <summary>
    /// <c>Kafka:AdvertisedEndpoint</c>: the address advertised to Kafka clients. Required if <see cref="Endpoint"/> is a wildcard.
    /// </summary>
    /// <value>None: the endpoint itself.</value>
    public string? AdvertisedEndpoint { get; init; }

    /// <summary>
    /// <c>Kafka:Listeners</c>: named listeners (Kafka's <c>listeners</c>); replaces Kafka:Endpoint, Kafka:AdvertisedEndpoint and
    /// Kafka:Security. Example: <c>INTERNAL://0.0.0.0:19092,EXTERNAL://0.0.0.0:9092</c>.
    /// </summary>
    /// <value>None.</value>
    public required IReadOnlyDictionary<string, string> Listeners { get; init; }

    /// <summary>
    /// <c>Kafka:AdvertisedListeners</c>: each listener's advertised address (Kafka's <c>advertised.listeners</c>). Example:
    /// <c>INTERNAL://silo1:19092,EXTERNAL://localhost:9092</c>.
    /// </summary>
    /// <value>None: the listeners themselves.</value>
    public required IReadOnlyDictionary<string, string> AdvertisedListeners { get; init; }

    /// <summary>
    /// <c>Kafka:ListenerSecurityProtocolMap</c>: each listener's security protocol (Kafka's <c>listener.security.protocol.map</c>).
    /// Example: <c>INTERNAL:PLAINTEXT,EXTERNAL:SASL_SSL</c>.
    /// </summary>
    /// <value>None: a listener that is named after a security protocol uses that one.</value>
    public required IReadOnlyDictionary<string, ListenerSecurity> SecurityProtocolMap { get; init; }

    /// <summary>Reads the listeners; returns at least one.</summary>
    /// <exception cref="StartRefusedException">The options are inconsistent.</exception>
    public static IReadOnlyList<KafkaListenerOptions> Read(SettingsReader settings, TlsSettings tls)
    {
        var read = new KafkaListenerSettings
        {
            Endpoint = settings.Endpoint(EndpointKey, ListenerOptions.DefaultKafka),
            AdvertisedEndpoint = settings.Text("Kafka:AdvertisedEndpoint", accepted: "host:port"),
            Listeners = ReadListeners(settings, ListenersKey, "NAME://address:port, separated by commas"),
            AdvertisedListeners = ReadListeners(settings, AdvertisedKey, "NAME://host:port, separated by commas"),
            SecurityProtocolMap = ReadMap(settings),
        };
        ListenerSecurity security = settings.Choice(SecurityKey, ListenerSecurity.Plaintext);
        if (read.AdvertisedListeners.Keys.FirstOrDefault(name => !read.Listeners.ContainsKey(name)) is { } unknown)
        {
            throw SettingsReader.Refuse(AdvertisedKey, unknown, $"StreamCoord:{ListenersKey} has no listener of this name");
        }
        if (read.Listeners.Count == 0)
        {
            tls.RequireCertificate(SecurityKey, security.HasTls() ? security.ToString() : null);
            return [new KafkaListenerOptions(EndpointKey, security.Name(), security, read.Endpoint, read.AdvertisedEndpoint)];
        }
        return [.. read.Listeners.Select(listener => read.Describe(listener.Key, listener.Value, tls))];
    }

    private KafkaListenerOptions Describe(string name, string address, TlsSettings tls)
    {
        if (!SecurityProtocolMap.TryGetValue(name, out ListenerSecurity security))
        {
            throw SettingsReader.Refuse(
                ListenersKey,
                name,
                $"StreamCoord:{MapKey} does not say how this listener is secured; add {name}:PLAINTEXT, or another of {Securities}"
            );
        }
        tls.RequireCertificate(ListenersKey, security.HasTls() ? name : null);

        // As in Kafka, a listener without an address listens on all interfaces.
        IPEndPoint endpoint = SettingsReader.TryParse(address.StartsWith(':') ? $"0.0.0.0{address}" : address)
            ?? throw SettingsReader.Refuse(
                ListenersKey,
                address,
                "a listener takes an IP address of this machine and a port, such as 0.0.0.0:9092"
            );
        return new KafkaListenerOptions(ListenersKey, name, security, endpoint, AdvertisedListeners.GetValueOrDefault(name));
    }

    private static Dictionary<string, string> ReadListeners(SettingsReader settings, string key, string accepted)
    {
        var listeners = new Dictionary<string, string>();
        foreach (string entry in Split(settings.Text(key, accepted: accepted)))
        {
            Match match = Listener.Match(entry);
            string name = match.Groups["name"].Value.ToUpperInvariant();
            if (!match.Success || Reserved.Contains(name) || !listeners.TryAdd(name, match.Groups["address"].Value))
            {
                throw SettingsReader.Refuse(key, entry, $"expected {accepted}, each name once and none of {string.Join(", ", Reserved)}");
            }
        }
        return listeners;
    }

    private static Dictionary<string, ListenerSecurity> ReadMap(SettingsReader settings)
    {
        var known = Enum.GetValues<ListenerSecurity>().ToDictionary(security => security.Name());
        var map = new Dictionary<string, ListenerSecurity>(known);
        foreach (string entry in Split(settings.Text(MapKey, accepted: $"NAME:protocol, separated by commas; a protocol is {Securities}")))
        {
            string[] parts = entry.ToUpperInvariant().Split(':');
            map[parts[0]] =
                known.TryGetValue(parts[^1], out ListenerSecurity security) && parts.Length == 2
                    ? security
                    : throw SettingsReader.Refuse(MapKey, entry, $"expected a listener's name, a colon, and {Securities}");
        }
        return map;
    }

    private static string[] Split(string? text) =>
        (text ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    [GeneratedRegex("^(?<name>[A-Za-z0-9_.-]+)://(?<address>.*:[0-9]+)$")]
    private static partial Regex Listener { get; }
}
