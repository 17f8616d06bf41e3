namespace StreamCoord.Brokers;

/// <summary>A Kafka broker config and how the service supports it. Immutable.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Use">The level of support.</param>
/// <param name="Documentation">One sentence that gives the config's effect, the equivalent option, or why it is unsupported.</param>
internal sealed record BrokerConfigDefinition(string Name, BrokerConfigUse Use, string Documentation)
{
    /// <summary>Validates a value and returns an error message or null. Not set if any value is valid.</summary>
    public Func<string, string?>? CheckValue { get; init; }

    /// <summary>Returns an error message, or null if the value can be set at run time.</summary>
    public string? Check(string value) =>
        Use switch
        {
            BrokerConfigUse.Changeable or BrokerConfigUse.Accepted => CheckValue?.Invoke(value),
            BrokerConfigUse.Option => $"'{Name}' cannot be changed while a broker runs. {Documentation} The change needs a restart.",
            _ => $"'{Name}' is not supported. {Documentation}",
        };
}
