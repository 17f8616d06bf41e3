using System.CommandLine;
using System.Globalization;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Mirrors;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Commands;

/// <summary><c>topics push</c>: lets a silo copy a topic to another Kafka cluster, step by step.</summary>
internal static class PushCommand
{
    private static readonly ConnectionOptions Target = new("target", "STREAMCOORD_TARGET_PASSWORD");
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic to read." };
    private static readonly Option<string?> TargetTopic = new("--target-topic")
    {
        Description = "An existing topic of the target. Default: the same name.",
    };
    private static readonly Option<string?> From = new("--from-offsets")
    {
        Description = "The first offset of each partition, such as 120,0,57. Default: their starts.",
    };
    private static readonly Option<string?> Mirror = new("--since-promotion")
    {
        Description = "A mirror's name. Copies what was written here since it promoted the topic.",
    };

    // The process ends two seconds after Ctrl-C, whatever the command is doing.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(1_400);

    public static (Command, CommandLine.CommandAction) Create()
    {
        var command = new Command("push", "Copy a topic's records, byte for byte, to another Kafka cluster.")
        {
            Topic,
            TargetTopic,
            From,
            Mirror,
        };
        Array.ForEach(Target.All, command.Add);
        return (command, RunAsync);
    }

    private static async Task<int> RunAsync(Invocation call)
    {
        TopicPush push = await AddStartsAsync(call, new TopicPush(await Target.ReadAsync(call, isRequired: true), call.Value(TargetTopic)));
        var progress = new ProgressLine(call.Terminal);
        var total = new TopicPushResult(0, [], [], null, []);
        try
        {
            do
            {
                call.Stop.ThrowIfCancellationRequested();
                TopicPushResult step = await StepAsync(call, push);
                total = step with { Records = total.Records + step.Records, Warnings = [.. total.Warnings.Union(step.Warnings)] };
                push = push with { From = step.Next, To = step.To, TopicId = step.TopicId ?? push.TopicId };
                progress.Show(
                    $"{Counted.Of(total.Records, "record")} copied, {Counted.Of(step.To.Sum() - step.Next.Sum(), "offset")} left"
                );
            } while (total.Problem is null && !IsComplete(total));
        }
        finally
        {
            progress.Clear();
            total.Warnings.ToList().ForEach(call.Terminal.Note);
            if (!IsComplete(total))
            {
                call.Terminal.Note(
                    $"The copy stopped after {Counted.Of(total.Records, "record")}. "
                        + $"Continue it with --from-offsets {string.Join(',', total.Next)}"
                );
            }
        }
        if (total.Problem is { } problem)
        {
            throw new CliException(ExitCodes.Refused, ForeignText.OneLine(problem));
        }
        call.Print(
            total,
            $"Copied {Counted.Of(total.Records, "record")}. To copy later ones, use --from-offsets {string.Join(',', total.Next)}"
        );
        return ExitCodes.Done;
    }

    private static bool IsComplete(TopicPushResult result) => result.Next.SequenceEqual(result.To);

    // Ctrl-C lets a step finish if it can, because only its response says what the target has.
    private static async Task<TopicPushResult> StepAsync(Invocation call, TopicPush push)
    {
        using var abandon = new CancellationTokenSource(Timeout.InfiniteTimeSpan, call.Terminal.Time);
        await using CancellationTokenRegistration interrupted = call.Stop.Register(() => abandon.CancelAfter(Grace));
        try
        {
            return await call.Gateway.SendAsync(RecordApi.Push(call.Value(Topic)), ApiClient.Json(push), abandon.Token);
        }
        catch (OperationCanceledException) when (abandon.IsCancellationRequested)
        {
            call.Terminal.Note("The last records were not confirmed. The target may have some of them, which would then be copied twice.");
            throw;
        }
        catch (CliException failure) when (failure.ExitCode == ExitCodes.Unreachable && push.To is not null)
        {
            throw new CliException(failure.ExitCode, $"{failure.Message} The records of its last second may be copied twice.");
        }
    }

    private static async Task<TopicPush> AddStartsAsync(Invocation call, TopicPush push)
    {
        if (call.Value(Mirror) is not { } name)
        {
            return push with { From = call.Value(From)?.Split(',').Select(ParseOffset).ToArray() };
        }
        if (call.Value(From) is not null)
        {
            throw CliException.Usage($"Give either {From.Name} or {Mirror.Name}.");
        }
        MirrorDetail mirror = await call.SendAsync(MirrorApi.Describe(name));
        return mirror.Topics.FirstOrDefault(topic => topic.Name == call.Value(Topic)) is { PromotedAt: [_, ..] } promoted
            ? push with
            {
                From = promoted.PromotedAt,
                TopicId = promoted.TopicId,
            }
            : throw new CliException(
                ExitCodes.Refused,
                $"Mirror '{name}' has not promoted topic '{call.Value(Topic)}'. See 'streamcoord mirror status'."
            );
    }

    private static long ParseOffset(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? offset
            : throw CliException.Usage($"'{text}' is not an offset. Give {From.Name} one for each partition, such as 120,0,57.");
}
