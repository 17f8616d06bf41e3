using System.CommandLine;
using System.Net;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Cli.Apply;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord apply</c> and <c>export</c>.</summary>
internal static class ApplyCommands
{
    private static readonly Argument<string[]> Files = new("files") { Description = "YAML files.", Arity = ArgumentArity.OneOrMore };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only print the plan. Exits with 5 if it has steps." };
    private static readonly Option<bool> Prune = new("--prune")
    {
        Description = "Delete what these files have created and no longer list.",
    };
    private static readonly Option<string?> PlanId = new("--plan") { Description = "Refuse unless the plan has this id, from a dry run." };
    private static readonly Argument<string[]> Sections = new Argument<string[]>("sections")
    {
        Description = "What to export. Default: all.",
        Arity = ArgumentArity.ZeroOrMore,
    }.AcceptOnlyFromAmong("teams", "acls", "quotas", "roles", "schemas", "znodes", "topics", "queues");
    private static readonly Option<string[]> Subtrees = new("--znodes")
    {
        Description = "A subtree to include, or / for all. Znodes can hold secrets, so there is none by default. Repeatable.",
    };

    public static CommandGroup All() =>
        new(
            null,
            "",
            [
                (
                    new Command("apply", "Make the cluster match files of topics, queues, schemas, znodes, ACLs, roles and quotas.")
                    {
                        Files,
                        DryRun,
                        Prune,
                        PlanId,
                        LossConfirmation.Yes,
                    },
                    ApplyAsync
                ),
                (new Command("export", "Print the cluster's state as a file for 'apply'.") { Sections, Subtrees }, ExportAsync),
            ]
        );

    private static async Task<int> ApplyAsync(Invocation call)
    {
        var target = new Target(call);
        var planner = new Planner(target, call.Value(Files));
        if (call.Value(Prune) && !planner.HasInventory)
        {
            throw CliException.Usage(
                "--prune deletes only what an inventory says that the files have created, and they name none. "
                    + "Add a line such as 'inventory: /shop/inventory'."
            );
        }
        Plan plan = await planner.PlanAsync(call.Value(Prune));
        call.Print(plan.ToResult(), plan.Describe());
        if (plan.Obstacles.Count > 0)
        {
            throw new CliException(ExitCodes.Refused, "Nothing was changed. Resolve what the plan marks with '!'.");
        }
        if (call.Value(PlanId) is { } reviewed && reviewed != plan.Id && plan.Batches.Count > 0)
        {
            throw Outdated(reviewed);
        }
        if (call.Value(DryRun))
        {
            return plan.Batches.Count > 0 ? ExitCodes.Drift : ExitCodes.Done;
        }
        if (plan.Batches.Count > 0)
        {
            plan = await ConfirmAsync(call, planner, plan);
        }
        await new PlanRun(target, plan).RunAsync();
        if (plan.Batches.Count > 0)
        {
            call.Terminal.Note($"Applied {Counted.Of(plan.Steps.Count(), "step")}.");
        }
        return ExitCodes.Done;
    }

    // Returns the plan to run. The cluster can change while a person reads, so it is compared again afterwards.
    private static async Task<Plan> ConfirmAsync(Invocation call, Planner planner, Plan plan)
    {
        if (plan.Steps.Count(step => step.Loss is not null) is > 0 and var losses)
        {
            await LossConfirmation.RequireAsync(call, $"The plan loses data in {Counted.Of(losses, "step")}.");
        }
        else if (LossConfirmation.WouldAsk(call))
        {
            await LossConfirmation.AskAsync(call, $"The plan has {Counted.Of(plan.Steps.Count(), "step")}.");
        }
        return !LossConfirmation.WouldAsk(call) ? plan
            : await planner.PlanAsync(call.Value(Prune)) is { Obstacles: [] } again && again.Id == plan.Id ? again
            : throw Outdated(plan.Id);
    }

    private static CliException Outdated(string id) =>
        new(ExitCodes.Refused, $"Nothing was changed, because the cluster or the files have changed since plan {id}. Review a new plan.");

    private static async Task<int> ExportAsync(Invocation call)
    {
        string[] subtrees = [.. (call.Value(Subtrees) ?? []).Select(ZNodeCommands.RequireAbsolute)];
        string[] chosen = call.Value(Sections) is { Length: > 0 } named && subtrees is not [] ? [.. named, "znodes"] : call.Value(Sections);
        if (chosen.Contains("znodes") && subtrees is [])
        {
            throw CliException.Usage("Name the subtrees with --znodes, or all with '--znodes /'.");
        }
        var target = new Target(call);
        await target.IdentifyAsync();
        JsonObject file = [];
        foreach (Section section in Section.All(target, subtrees).Reverse().Where(section => chosen is [] || chosen.Contains(section.Key)))
        {
            try
            {
                if (await section.ExportAsync() is (JsonObject { Count: > 0 } or JsonArray { Count: > 0 }) and var content)
                {
                    file[section.Key] = content;
                }
            }
            catch (CliException refusal) when (refusal.Status == HttpStatusCode.Forbidden && chosen is [] && section.Key != "znodes")
            {
                call.Terminal.Note($"The {section.Key} are left out, because you may not read them.");
            }
            catch (CliException refusal) when (refusal.Status == HttpStatusCode.Forbidden)
            {
                throw new CliException(
                    ExitCodes.Refused,
                    $"The {section.Key} cannot be exported: {refusal.Message}\nName what you may read, as in 'streamcoord export topics'."
                );
            }
        }
        call.Print(file, () => YamlFiles.Write(file, call.Out));
        return ExitCodes.Done;
    }
}
