using System.Collections.Concurrent;
using System.Net;
using StreamCoord.Api;

namespace StreamCoord.Cli.Apply;

/// <summary>
/// Runs a plan once. The inventories are written before the first step, so a run that is killed does not forget what it may have created,
/// and the next run finishes it. They are written again at the end, with what has happened.
/// </summary>
internal sealed class PlanRun(Target target, Plan plan)
{
    private readonly ConcurrentDictionary<string, string> _identityOfDone = new();
    private readonly ConcurrentQueue<(Step Step, CliException Cause)> _failures = new();

    /// <exception cref="CliException">A step has failed. No step starts after that.</exception>
    public async Task RunAsync()
    {
        await SaveInventoriesAsync();
        foreach (IReadOnlyList<Step> batch in plan.Batches)
        {
            await target.SelectAsync([.. batch.GroupBy(step => step.Lane ?? step.Key)], RunAsync);
        }
        await FinishAsync();
        Record();
        if (!_failures.TryPeek(out (Step Step, CliException Cause) first))
        {
            await SaveInventoriesAsync();
            return;
        }
        await (first.Cause.Status is null ? Task.CompletedTask : SaveInventoriesAsync());
        throw new CliException(
            first.Cause.ExitCode,
            $"{first.Step.Key}: {first.Cause.Message}\n"
                + $"{_identityOfDone.Count} of {Counted.Of(plan.Steps.Count(), "step")} ended. Run the command again for the rest."
        );
    }

    private async Task<bool> RunAsync(IEnumerable<Step> lane)
    {
        foreach (Step step in lane.TakeWhile(_ => _failures.IsEmpty))
        {
            try
            {
                _identityOfDone[step.Key] = await step.Run() ?? "";
            }
            catch (CliException failure)
            {
                _failures.Enqueue((step, failure));
            }
        }
        return _failures.IsEmpty;
    }

    // Also after a failure, so that nothing stays more open than its file says.
    private async Task FinishAsync()
    {
        foreach (Step step in plan.Steps.Where(step => step.Finish is not null && _identityOfDone.ContainsKey(step.Key)))
        {
            try
            {
                await step.Finish!();
            }
            catch (CliException failure)
            {
                _failures.Enqueue((step, failure));
            }
        }
    }

    private void Record()
    {
        // A creation without a response, or with a timeout, may still have happened.
        HashSet<string> unknown =
        [
            .. _failures.Where(each => each.Cause.Status is null or >= HttpStatusCode.InternalServerError).Select(each => each.Step.Key),
        ];
        foreach (Step step in plan.Steps.Where(step => step.Kind != StepKind.Change && !unknown.Contains(step.Key)))
        {
            string? identity = _identityOfDone.GetValueOrDefault(step.Key);
            foreach (Dictionary<string, Created> objects in plan.Inventories.Select(inventory => inventory.Objects))
            {
                if ((step.Kind, identity) is (StepKind.Create, null) or (StepKind.Delete, not null))
                {
                    objects.Remove(step.Key);
                }
                else if (step.Kind == StepKind.Create && objects.TryGetValue(step.Key, out Created? created))
                {
                    objects[step.Key] = created with { Identity = identity };
                }
            }
        }
    }

    private async Task SaveInventoriesAsync()
    {
        foreach (Inventory inventory in plan.Inventories.Where(inventory => inventory.IsChanged))
        {
            try
            {
                byte[] data = inventory.Write();
                Task<Api.Models.Stat> written = inventory.Version is { } version
                    ? target.ZNodes.SetAsync(inventory.Path, data, version)
                    : target.ZNodes.CreateAsync(inventory.Path, data, acl: null);
                inventory.MarkWritten((await written).Version);
            }
            catch (CliException failure) when (failure.Status is not null)
            {
                throw new CliException(
                    failure.ExitCode,
                    $"The inventory {inventory.Path} could not be written: {failure.Message}\n"
                        + $"{_identityOfDone.Count} of {Counted.Of(plan.Steps.Count(), "step")} ended. "
                        + "If another run of these files is in progress, repeat this one after it."
                );
            }
        }
    }
}
