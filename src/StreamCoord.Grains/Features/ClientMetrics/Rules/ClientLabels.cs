using System.Globalization;
using StreamCoord.ClientMetrics;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>The names that KIP-714 gives to the properties of a client. Pure.</summary>
internal static class ClientLabels
{
    /// <summary>The properties that a subscription can match.</summary>
    public static IReadOnlyDictionary<string, Func<ClientInstance, string>> All { get; } =
        new Dictionary<string, Func<ClientInstance, string>>
        {
            ["client_id"] = client => client.ClientId,
            ["client_instance_id"] = client => client.FormatId(),
            ["client_software_name"] = client => client.Software,
            ["client_software_version"] = client => client.Version,
            ["client_source_address"] = client => client.Address,
            ["client_source_port"] = client => client.Port.ToString(CultureInfo.InvariantCulture),
        };

    /// <summary>The resource attributes of a client's metrics. Prometheus tells series apart only by the two of the service.</summary>
    public static Dictionary<string, string> ForCollector(ClientInstance client, NodeId broker) =>
        new(All.Select(label => KeyValuePair.Create(label.Key, label.Value(client))))
        {
            ["principal"] = $"User:{client.User}",
            ["node_id"] = broker.ToString(),
            ["service.name"] = client.ClientId,
            ["service.instance.id"] = client.FormatId(),
        };
}
