using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Gives each test one name for its mirror, its topic at the source and its group, and deletes the mirror afterwards.</summary>
[Collection<TwoSites>]
public abstract class MirrorTest(TwoSites sites) : IAsyncLifetime
{
    // The commands' default is too short for a busy machine.
    internal const string Patient = "--timeout 120";

    internal static CancellationToken Stop => TestContext.Current.CancellationToken;

    internal string Name { get; } = $"m{Guid.NewGuid():n}"[..12];

    internal TwoSites Sites => sites;

    internal Site Source => sites.Source;

    internal Site Target => sites.Target;

    public async ValueTask InitializeAsync() => await Source.RunAsync($"topics create {Name}");

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if ((await Target.TryAsync($"mirror failover {Name} {Patient} --yes")).Code == ExitCodes.Done)
        {
            await Target.RunAsync($"mirror delete {Name}");
        }
    }

    internal string Flags(string? kafka = null) => $"--kafka {kafka ?? Source.Kafka} --topic {Name}.*";

    internal Task<string> CreateAsync(string? kafka = null, string flags = "") =>
        Target.RunAsync($"mirror create {Name} {Flags(kafka)} {flags}", TwoSites.Password);

    internal Task<string> MoveAsync(string verb) =>
        Target.RunAsync($"mirror {verb} {Name} {Patient} {(verb is "failover" or "resync" ? "--yes" : "")}");

    internal async Task StartAsync(string batches, string? kafka = null, string flags = "")
    {
        await Source.WriteAsync(Name, batches);
        await CreateAsync(kafka, flags);
        await MoveAsync("sync");
    }

    /// <summary>Makes a change that the mirror sees only when it is complete, and returns the status after a sync.</summary>
    internal async Task<string> WhileCutAsync(KafkaRelay relay, Func<Task> change)
    {
        relay.IsCut = true;
        await change();
        relay.IsCut = false;
        return await MoveAsync("sync");
    }

    internal Task<string> AwaitStatusAsync(string text) =>
        Poll.ForAsync(async () => (await Target.TryAsync($"mirror status {Name}")).Out, status => status.Contains(text));
}
