namespace StreamCoord.Silo.Hosting;

/// <summary>What differs between a silo process and a silo inside another program.</summary>
/// <param name="Time">The system clock.</param>
/// <param name="Configure">Adds logging and replaces services. Runs after the silo's own registrations, once per startup attempt.</param>
internal sealed record SiloSetup(TimeProvider Time, Action<WebApplicationBuilder> Configure)
{
    /// <summary>Whether the silo may force garbage collections, and serve the metrics of the process as its own.</summary>
    public bool OwnsProcess { get; init; }

    /// <summary>The services of the app whose running silo hosts the grains; null to start a silo of its own.</summary>
    public IServiceProvider? App { get; init; }
}
