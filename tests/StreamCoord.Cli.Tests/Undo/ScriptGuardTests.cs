using System.CommandLine;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tables;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

/// <summary>Classifies every command of the tool by what a mistake costs, and checks that a script cannot make a final one.</summary>
public sealed class ScriptGuardTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    /// <summary>They change nothing in the cluster.</summary>
    private const string Reading = """
        acls list, backups decrypt, backups keys, backups list, backups verify, bench consume, changes, clients list,
        clients subscriptions, cluster backup, cluster balance plan, cluster balance status, cluster reassignments, cluster safe-to-stop,
        cluster status, completion, connect, console, debug bundle, decisions, explain access, explain group, explain session,
        explain topic, figures, find, get, groups dead, groups describe, groups list, groups stuck, locks, mirror check, mirror status,
        mirror sync, problems, queues dead, queues describe, queues jobs, queues list, queues workers, quotas list, roles list,
        schemas check, schemas describe, schemas diff, schemas get, schemas list, schemas sample, search, security check, sessions list,
        storage print, tables attach, tables describe, tables list, tables rows, tables verify, tier status, tokens list, topics describe,
        topics export, topics list, topics offsets, topics verify, users list, znodes compare, znodes export, znodes find, znodes get,
        znodes getAcl, znodes history, znodes ls, znodes stat, znodes watch, znodes watchers, teams describe, teams list, export
        """;

    /// <summary>They add or move data, or do the work of a consumer, and remove nothing.</summary>
    private const string Adding = """
        backups add-key, bench produce, cluster add, cluster drain, cluster replicate, cluster scale, cluster updater,
        consume, demo, groups redrive, mirror create, mirror promote, produce, queues complete, queues create, queues redrive,
        queues reject, queues renew, queues retry, queues run, queues take, schemas import, schemas register, security init, start,
        storage branch-off, tier verify, tokens create, topics copy, topics create, topics push, znodes create
        """;

    /// <summary>An undo or a znode's history brings back what they remove, or another command sets it again.</summary>
    private const string Reversible = """
        acls add, acls remove, clients subscribe, clients unsubscribe, cluster balance cancel, cluster balance maintenance,
        cluster balance mode, cluster balance pause, cluster balance release, cluster balance resume, cluster balance throttle,
        cluster log-levels, cluster remove, cluster replace, groups delete, groups reset-offsets, mirror alter, mirror delete,
        mirror pause, mirror resume, queues delete, queues reset, quotas set, roles assign, roles revoke, schemas config, tokens renew,
        tokens revoke, users delete, users set, znodes delete, znodes deleteall, znodes import, znodes restore, znodes set, znodes setAcl,
        teams delete, teams set
        """;

    /// <summary>It only reports the loss, unless it gets --accept-loss.</summary>
    private const string WithOwnFlag = "cluster elect-unclean";

    /// <summary>Final too, but they need a file, a backup or a damaged tier, which their own tests have.</summary>
    private const string FinalElsewhere = "apply, backups restore, tier discard-damaged, tier unexplained";

    /// <summary>Lines that cannot be undone.</summary>
    private static readonly string[] Final =
    [
        "cluster config --set log.retention.ms=60000",
        "cluster confirm-clock 1",
        "cluster recover --data DATA",
        "groups purge-dead billing dlq.billing:0:0",
        "groups skip billing guarded:0:0",
        "mirror failover old",
        "mirror resync old",
        "queues cancel workers guarded:0:0",
        "queues config workers --set share.retention.wait.enable=false",
        "queues config workers --set share.retention.wait.overflow=delete",
        "queues purge workers",
        "queues purge workers --dead",
        "schemas delete guarded-value --permanent",
        "sessions expire 0x7",
        "storage take-over",
        "tables create dormant",
        "tables delete guarded",
        "tier release-backups",
        "topics alter guarded -c cleanup.policy=compact",
        "topics alter guarded -c retention.bytes=1000000",
        "topics alter guarded -c retention.ms=1",
        "topics alter guarded -c retention.ms=3600000",
        "topics alter guarded -c streamcoord.delete.finished.jobs=true",
        "topics alter guarded -c streamcoord.table.retention.ms=3600000",
        "topics alter keyed --partitions 2",
        "topics delete guarded",
        "topics delete-records guarded --before latest",
        "undo KEPT --purge",
    ];

    private Site Site => fixture.Site;

    [Fact]
    public async Task WhatCannotBeUndone_IsRefusedInAScript_AndAskedInATerminal()
    {
        await Site.RunAsync("topics create guarded -c streamcoord.undo.ms=0 -c streamcoord.table=append");
        await Site.RunAsync("topics create dormant -c streamcoord.table=append");
        await Site.RunAsync("topics create keyed -c streamcoord.key.index=true");
        await Site.RunAsync("queues create workers --topic guarded");
        await Site.WriteAsync("guarded", "a b");
        await Site.WriteAsync("dormant", "a");
        await Site.RunAsync("produce kept", "a\n");
        await Site.RunAsync("topics delete kept");
        await Poll.UntilAsync(async () => await Site.QueryAsync("guarded") == "0:a 1:b" && await Site.QueryAsync("dormant") == "0:a");
        await Site.RunAsync("topics alter dormant -c streamcoord.table=off -c streamcoord.table.retention.ms=1");
        string kept = await Site.FindUndoAsync("kept");

        foreach (string line in Final.Select(each => each.Replace("KEPT", kept).Replace("DATA", fixture.Tier.Combine("none"))))
        {
            ToolResult script = await Site.TryAsync(line);
            ToolResult person = await Tool.AnswerAsync(Site.Server.HttpAddress, line, 'n');

            Assert.True(script.Code == ExitCodes.Refused && script.Error.Contains("or add --yes."), $"{line}: {script}");
            Assert.True(person.Code == ExitCodes.Refused && person.Error.Contains("Continue? [y/N]"), $"{line}: {person}");
            Assert.Empty(CommandLine.Commands.Parse($"{line} --yes").Errors);
        }

        Assert.Equal(("0:a 1:b", "0:a 1:b"), (await Site.ReadAsync("guarded"), await Site.QueryAsync("guarded")));
        Assert.Equal(3, (await Site.TryAsync("queues jobs workers")).Done().Lines.Length);
        Assert.Equal([kept], await Site.ListUndoAsync("kept"));
        (await Tool.AnswerAsync(Site.Server.HttpAddress, "topics delete-records guarded --partition 0 --before 1", 'y')).Done();
        Assert.Equal("1:b", await Site.ReadAsync("guarded"));
        await Site.RunAsync("topics delete guarded --yes");
    }

    [Fact]
    public async Task RemovingAClustersSettingThatKeepsRecords_IsRefusedInAScript()
    {
        await using Site own = await Site.StartAsync();
        await own.RunAsync("cluster config --set log.retention.ms=-1");
        await own.RunAsync("produce archive", "a\n");

        Assert.Contains("or add --yes.", await own.RefusalOfAsync("cluster config --set log.retention.ms="), StringComparison.Ordinal);

        await own.RunAsync("cluster config --set log.retention.ms= --yes");
        await own.RunAsync("cluster config --set log.cleanup.policy=compact --yes");
        Assert.Contains("or add --yes.", await own.RefusalOfAsync("cluster config --set log.cleanup.policy="), StringComparison.Ordinal);
    }

    [Fact]
    public async Task WhatCanBeUndone_NeedsNoFlag()
    {
        await Site.RunAsync("topics create harmless -c retention.ms=3600000");
        await Site.RunAsync("topics alter harmless -c retention.ms=1800000");
        await Site.RunAsync("queues create mailers --topic harmless");
        await Site.WriteAsync("harmless", "a");
        await Site.CommitAsync("readers", "harmless", 1);

        await Site.RunAsync("topics alter harmless -c retention.ms=7200000 --partitions 2");
        await Site.RunAsync("queues reset mailers harmless --to latest");
        await Site.RunAsync("queues delete mailers");
        await Site.RunAsync("groups reset-offsets readers --to-earliest --execute");
        await Site.RunAsync("groups delete readers");
        await Site.RunAsync("topics delete harmless");
        await Site.UndoAsync("harmless");

        Assert.Equal("0:a", await Site.ReadAsync("harmless"));
    }

    [Fact]
    public void EveryCommand_IsInExactlyOneList()
    {
        string[] commands = [.. CommandLine.Commands.Subcommands.SelectMany(command => NamesOf(command.Name, command))];
        string[] listed =
        [
            .. string.Join(',', Reading, Adding, Reversible, WithOwnFlag, FinalElsewhere).Split(',', StringSplitOptions.TrimEntries),
            .. commands.Where(name => Final.Any(line => $"{line} ".StartsWith($"{name} ", StringComparison.Ordinal))),
        ];

        Assert.Equal("", string.Join(", ", commands.Except(listed)));
        Assert.Equal(commands.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));

        static IEnumerable<string> NamesOf(string name, Command command) =>
            command.Subcommands.Count == 0 ? [name] : command.Subcommands.SelectMany(each => NamesOf($"{name} {each.Name}", each));
    }
}
