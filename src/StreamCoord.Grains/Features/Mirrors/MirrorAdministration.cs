using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="IMirrors"/>
internal sealed class MirrorAdministration(MirrorServices services, MirrorCheck check) : IMirrors
{
    // For the grain's reply after the command's own timeout.
    private const int GraceMs = 10_000;

    /// <summary>A command through this silo has ended, and may have created a mirror.</summary>
    public event Action? Commanded;

    public async Task<IReadOnlyList<MirrorStatus>> ListAsync()
    {
        await services.Tree.SyncAsync();
        return await DescribeAsync(await services.Tree.ListAsync(MirrorStore.Root));
    }

    /// <summary>Leaves out those that were deleted meanwhile.</summary>
    public async Task<IReadOnlyList<MirrorStatus>> DescribeAsync(IEnumerable<string> names)
    {
        MirrorReply[] replies = await Task.WhenAll(
            names.Order(StringComparer.Ordinal).Select(name => SendAsync(name, new(MirrorAction.Describe, TimeoutMs: 1)))
        );
        return [.. replies.Where(reply => reply.Error != ErrorCode.ResourceNotFound).Select(StatusOf)];
    }

    public async Task<MirrorForecast> CheckAsync(MirrorSource source, MirrorSettings settings, CancellationToken cancellationToken)
    {
        try
        {
            using KafkaCluster cluster = services.Remotes.Open(source, ClusterRole.Source);
            return await check.ForecastAsync(cluster, settings, cancellationToken);
        }
        catch (KafkaClientException failure)
        {
            throw new MirrorException(ErrorCode.InvalidRequest, failure.Message);
        }
    }

    public async Task<MirrorStatus> RunAsync(string name, MirrorCommand command) =>
        TopicName.Check(name) is not null
            ? throw new MirrorException(ErrorCode.InvalidRequest, "A mirror's name takes up to 249 letters, digits, '.', '_' and '-'.")
        : command.TimeoutMs is < 1 or > MirrorCommand.TimeoutMsMax
            ? throw new MirrorException(ErrorCode.InvalidRequest, "The timeout must be above zero, and at most an hour.")
        : await CommandAsync(name, command);

    private async Task<MirrorStatus> CommandAsync(string name, MirrorCommand command)
    {
        MirrorReply reply =
            command.Action == MirrorAction.Describe
                ? await SendAsync(name, command)
                : await ChangeTickets.SendAsync(
                    ChangeTickets.OfMirrors,
                    () => SendAsync(name, command),
                    found => found.Error == ChangeTickets.Refusal
                );
        Commanded?.Invoke();
        return StatusOf(reply);
    }

    private static MirrorStatus StatusOf(MirrorReply reply) => reply.Status ?? throw new MirrorException(reply.Error, reply.Message!);

    private Task<MirrorReply> SendAsync(string name, MirrorCommand command) =>
        services
            .Grains.GetGrain<IMirrorGrain>(name)
            .Run(command)
            .WaitAsync(TimeSpan.FromMilliseconds(command.TimeoutMs + GraceMs), services.Time);
}
