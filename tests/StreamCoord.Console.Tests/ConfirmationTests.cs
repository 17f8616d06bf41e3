using StreamCoord.Api;
using StreamCoord.Client;
using StreamCoord.Client.Recipes;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.WebConsole.Tests.Browsing;

namespace StreamCoord.WebConsole.Tests;

/// <summary>A second client changes an object between a dialog's question and its answer. The answer is a double click.</summary>
public sealed class ConfirmationTests(SampleCluster sample)
{
    private const string Recreated = "It was deleted and created again.";
    private const string NewTopic = "topics delete NAME --yes; topics create NAME; produce NAME < other";

    // A page's offsets can be a second older than a record, but never older than a change of the topic.
    private const string MeasuredTopic = "produce NAME < mine; topics alter NAME -c segment.ms=1h";
    private const string NewZNode = "znodes delete /NAME; znodes create /NAME other";

    // In the commands and the texts, NAME stands for a name that only this case uses.
    private static readonly Dictionary<string, Race> Races = new()
    {
        ["edit"] = new("znodes create /NAME old", "znodes?name=/NAME", "Edit data", NewZNode, Recreated, "znodes get /NAME")
        {
            Fields = [("Data", "mine")],
        },
        ["overwrite"] = new(
            "znodes create /NAME old",
            "znodes?name=/NAME",
            "Edit data",
            "znodes set /NAME other",
            "'version' was 0, and is now 1",
            "znodes get /NAME"
        )
        {
            Fields = [("Data", "mine")],
        },
        ["child"] = new("znodes create /NAME old", "znodes?name=/NAME", "Create child", NewZNode, Recreated, "znodes ls /NAME")
        {
            Fields = [("Name", "mine")],
        },
        ["acl"] = new("znodes create /NAME old", "znodes?name=/NAME", "Edit ACL", NewZNode, Recreated, "znodes getAcl /NAME")
        {
            Fields = [("Entries", "world:anyone:ra")],
        },
        ["remove"] = new("znodes create /NAME old", "znodes?name=/NAME", "Delete znode", NewZNode, Recreated, "znodes get /NAME")
        {
            Fields = [("to confirm", "/NAME")],
        },
        ["subtree"] = new(
            "znodes create /NAME/a/b old --parents",
            "znodes?name=/NAME",
            "Delete znode",
            "znodes set /NAME/a/b other",
            "'last_zxid' was",
            "znodes get /NAME/a/b"
        )
        {
            Fields = [("to confirm", "/NAME")],
        },
        ["restore"] = new(
            "znodes create /NAME old; znodes set /NAME new",
            "znodes?name=/NAME&tab=history",
            "Restore",
            NewZNode + "; znodes set /NAME last",
            Recreated,
            "znodes get /NAME"
        )
        {
            LosesDialog = true,
        },
        ["delete"] = new("topics create NAME", "topic?name=NAME", "Delete topic", NewTopic, Recreated, "topics offsets NAME")
        {
            Fields = [("to confirm", "NAME")],
        },
        ["kept"] = new(
            "topics create NAME -c streamcoord.undo.ms=1h",
            "topic?name=NAME",
            "Delete topic",
            "topics alter NAME -c streamcoord.undo.ms=0 --yes",
            "'undo_ms' was 3600000",
            "topics offsets NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
        },
        ["grow"] = new("topics create NAME", "topic?name=NAME", "Add partitions", NewTopic, Recreated, "topics offsets NAME"),
        ["trim"] = new(
            MeasuredTopic,
            "topic?name=NAME&tab=partitions",
            "Delete records",
            NewTopic,
            Recreated,
            "topics offsets NAME --time earliest"
        )
        {
            Fields = [("to confirm", "NAME")],
        },
        ["copy"] = new(MeasuredTopic, "topic?name=NAME&tab=partitions", "Copy records", NewTopic, Recreated, "topics offsets NAME")
        {
            Fields = [("To topic", "NAME")],
        },
        ["resend"] = new(
            "produce NAME < mine",
            "record?topic=NAME&partition=0&offset=0",
            "Send again",
            NewTopic,
            "'timestamp' was",
            "topics offsets NAME"
        )
        {
            LosesDialog = true,
        },
        ["config"] = new(
            "topics create NAME -c segment.ms=1h",
            "topic?name=NAME&tab=configuration",
            "Change",
            "topics alter NAME -c segment.ms=2h",
            "segment.ms: 'value' was",
            "topics describe NAME"
        )
        {
            Fields = [("segment.ms", "3h")],
        },
        ["table"] = new(
            "topics create NAME -c streamcoord.table=append",
            "tables?name=NAME",
            "Delete table",
            "topics delete NAME --yes; topics create NAME -c streamcoord.table=append; produce NAME < {}; "
                + "tables rows NAME; topics alter NAME -c streamcoord.table=off --yes",
            Recreated,
            "tables rows NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
        },
        ["reset"] = new(
            "produce NAME < a\nb\nc; consume NAME --group NAME --from-beginning -n 1",
            "group?name=NAME",
            "Reset offsets",
            "consume NAME --group NAME -n 1",
            "'committed_offset' was 1, and is now 2",
            "groups describe NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
            Question = "1 partition will be reset.",
        },
        ["group"] = new(
            "produce NAME < a; consume NAME --group NAME --from-beginning -n 1",
            "group?name=NAME",
            "Delete group",
            "consume invoices --group NAME --from-beginning -n 1",
            "'topics' was",
            "groups describe NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
        },
        ["queue"] = new(
            "queues create NAME --topic NAME",
            "queue?name=NAME",
            "Delete queue",
            "queues delete NAME; queues create NAME --topic NAME-2",
            "'topics' was",
            "queues describe NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
        },
        ["password"] = new("", "access?tab=users", "Set a password", "users set NAME < theirs", "'mechanisms' was absent", "users list")
        {
            Fields = [("existing user", "NAME"), ("Password", "mine")],
            LeavesNoTrace = true,
        },
        ["user"] = new("users set NAME < theirs", "access?tab=users", "Delete", "users delete NAME", "is gone", "users list")
        {
            Fields = [("to confirm", "NAME")],
            IsAlone = true,
            LosesDialog = true,
        },
        ["subscription"] = new(
            "clients subscribe NAME --metrics a",
            "clients?tab=subscriptions",
            "Delete",
            "clients subscribe NAME --metrics b",
            "'metrics' was",
            "clients subscriptions"
        )
        {
            IsAlone = true,
        },
        ["setting"] = new(
            "queues create NAME --topic NAME",
            "queue?name=NAME&tab=configuration",
            "Change",
            "queues config NAME --set share.delivery.count.limit=7",
            "'value' was",
            "queues config NAME"
        )
        {
            Row = "share.delivery.count.limit",
            Fields = [("share.delivery.count.limit", "9")],
        },
        ["mirror"] = new(
            "mirror create NAME --kafka KAFKA --topic invoices",
            "mirrors",
            "Fail over",
            "mirror pause NAME",
            "'state' was",
            "mirror status NAME"
        )
        {
            Fields = [("to confirm", "NAME")],
            IsAlone = true,
        },
    };

    public static TheoryData<string> Names => [.. Races.Keys.Except(["edit"])];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public Task AZNodeThatWasCreatedAgain_IsNotOverwritten_UntilThatIsConfirmed() => RunAsync("edit");

    [Theory, MemberData(nameof(Names)), RunsIn(TestTier.Soak)]
    public Task AnAction_IsRefusedIfItsObjectHasChanged_AndCanThenBeConfirmed(string name) => RunAsync(name);

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("dead", "Purge dead letters", "Purged 1 dead letter.")]
    [InlineData("dead", "Redrive", "Put 1 record back.")]
    [InlineData("ready", "Purge", null)]
    public async Task JobsThatArriveDuringAQuestion_AreSpared(string state, string action, string? result)
    {
        string queue = $"spared-{action.Length}";
        await sample.RunAsync($"queues create {queue} --topic {queue}");
        await AddAsync("early");
        await using Tab tab = await sample.OpenAsync($"queue?name={queue}&tab={state}");
        await tab.OpenDialogAsync(action);
        await Expect(tab.Page.Locator("dialog[open]")).ToContainTextAsync(state == "dead" ? "1 dead letter" : "1 ready or waiting job");
        await (action == "Redrive" ? Task.CompletedTask : tab.TypeAsync(("to confirm", queue)));

        await AddAsync("late");
        await tab.SubmitTwiceAsync(action);

        await tab.ShowsAsync(result ?? "late");
        await Expect(tab.Rows("Jobs").Locator(".value")).ToHaveTextAsync(["late"]);

        async Task AddAsync(string job)
        {
            await sample.RunAsync($"produce {queue} < {job}");
            if (state == "dead")
            {
                string receipt = (await sample.RunAsync($"queues take {queue} {queue} --wait 20s")).Split()[0];
                await sample.RunAsync($"queues reject {queue} {receipt}");
                await Poll.ForAsync(() => sample.RunAsync($"queues dead {queue}"), list => list.Contains(job, StringComparison.Ordinal));
            }
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASubjectThatGetsAVersionDuringTheQuestion_IsNotDeleted()
    {
        var subject = new SchemaSubject(sample.Api, "raced-value", Stop);
        await subject.RegisterAsync("AVRO", "\"int\"", []);
        await using Tab tab = await sample.OpenAsync("schema?name=raced-value");
        await tab.OpenDialogAsync("Delete subject");
        await tab.TypeAsync(("to confirm", "raced-value"));

        await subject.RegisterAsync("AVRO", "\"long\"", []);
        await tab.ClickAsync("Delete subject");

        await tab.ShowsAsync("'version' was 1, and is now 2");
        await tab.ShowsAsync("the subject up to version 2");
        await Expect(tab.Field("to confirm")).ToBeEmptyAsync();
        await tab.TypeAsync(("to confirm", "raced-value"));
        await tab.SubmitTwiceAsync("Delete subject");
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(
        "topics create regretted -c streamcoord.undo.ms=1h",
        "topic?name=regretted",
        "Delete topic",
        "regretted",
        "topics describe regretted"
    )]
    [InlineData(
        "znodes create /regretted/a x --parents",
        "znodes?name=/regretted",
        "Delete znode",
        "/regretted",
        "znodes get /regretted/a"
    )]
    [InlineData(
        "consume invoices --group regretted --from-beginning -n 1",
        "group?name=regretted",
        "Delete group",
        "regretted",
        "groups describe regretted"
    )]
    [InlineData("queues create undoers --topic invoices", "queue?name=undoers", "Delete queue", "undoers", "queues describe undoers")]
    public async Task ADeletion_OffersItsUndo(string creation, string page, string action, string name, string proof)
    {
        await sample.RunAsync(creation);
        await using Tab tab = await sample.OpenAsync(page);
        await tab.RunAsync(action, $"Done: {action} {name}.", ("to confirm", name));

        await tab.OpenDialogAsync("Undo");
        await tab.AuditAsync();
        await tab.SubmitTwiceAsync("Undo");

        await tab.ShowsAsync("Restored");
        Assert.NotEmpty(await sample.RunAsync(proof));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASessionThatTakesALockDuringTheQuestion_IsNotExpired()
    {
        await using ZNodeSession session = await sample.Server.Client.OpenSessionAsync(cancellationToken: Stop);
        await using Tab tab = await sample.OpenAsync($"session?name={session.Id}");
        await tab.OpenDialogAsync("Expire session");
        await tab.TypeAsync(("to confirm", $"{session.Id}"));

        await new DistributedLock(session, "/raced-lock", "late").AcquireAsync(Stop);
        await tab.Control("Expire session").DblClickAsync();

        await tab.ShowsAsync("'ephemerals' was 0, and is now 1");
        Assert.NotNull(await session.ExistsAsync("/raced-lock", cancellationToken: Stop));
    }

    /// <summary>These actions name all that they change, so another client's change cannot widen them.</summary>
    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnExactAction_HappensOnce_AndLeavesAnotherClientsObjectAlone()
    {
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(cancellationToken: Stop);
        await using Tab tab = await sample.OpenAsync("topics", server.HttpAddress);

        await ActAsync("topics", "Create topic", "topics create theirs", ("Name", "mine"));
        await ActAsync("access?tab=roles", "Assign a role", "roles assign crew theirs", ("Role", "crew"), ("User", "mine"));
        await ActAsync("access?tab=roles", "Revoke", "roles assign crew earlier");
        await ActAsync("access?tab=acls", "Create ACL", "", ("Principal", "User:mine"), ("Resource name", "mine"));
        await ActAsync(
            "access?tab=acls",
            "Delete",
            "acls add --principal mine --operation write --topic mine",
            ("to confirm", "User:mine")
        );
        await ActAsync(
            "access?tab=quotas",
            "Set a quota",
            "quotas set --principal mine consumer_byte_rate=7",
            ("User", "mine"),
            ("Limit", "1kB")
        );

        Assert.Equal("mine\ntheirs\n", await sample.RunAsync("topics list", server.HttpAddress));
        Assert.Matches("crew.*earlier, ?theirs", await sample.RunAsync("roles list", server.HttpAddress));
        Assert.Matches("(?is)^(?!.*read).*write", await sample.RunAsync("acls list", server.HttpAddress));
        Assert.Matches("(?=.*consumer_byte_rate=7)(?=.*producer_byte_rate=1000)", await sample.RunAsync("quotas list", server.HttpAddress));

        async Task ActAsync(string page, string action, string interference, params (string, string)[] fields)
        {
            await tab.GoAsync(page);
            await tab.OpenDialogAsync(action);
            await tab.TypeAsync(fields);
            await sample.RunAsync(interference, server.HttpAddress);
            await tab.SubmitTwiceAsync(action);
            await Expect(tab.Page.Locator(".notice")).ToHaveCountAsync(0);
        }
    }

    private async Task RunAsync(string name)
    {
        Race race = Races[name];
        await using StreamCoordServer? own = race.IsAlone ? await StreamCoordServer.StartAsync(cancellationToken: Stop) : null;
        Uri server = (own ?? sample.Server).HttpAddress;
        await sample.RunAsync(Named(race.Setup).Replace("KAFKA", sample.Server.BootstrapServers, StringComparison.Ordinal), server);
        await using Tab tab = await sample.OpenAsync(Named(race.Page), server);
        await (race.Row is null ? tab.Control(race.Action) : tab.Page.Locator($"tr:has(td:text-is('{race.Row}')) button")).ClickAsync();
        await Expect(tab.Page.Locator("dialog[open]")).ToBeVisibleAsync();
        await Expect(tab.Control(race.Action)).ToBeEnabledAsync();
        await tab.ShowsAsync(race.Question);
        await tab.TypeAsync([.. race.Fields.Select(field => (field.Label, Named(field.Text)))]);

        await sample.RunAsync(Named(race.Interference), server);
        string theirs = await ReadAsync();
        await tab.Control(race.Action).DblClickAsync();

        await tab.ShowsAsync(race.Difference);
        Assert.Equal(theirs, await ReadAsync());
        if (!race.LosesDialog)
        {
            await Expect(tab.Control(race.Action)).ToBeEnabledAsync();
            await Expect(tab.Page.Locator("dialog [aria-busy]")).ToHaveCountAsync(0);
            await tab.TypeAsync([
                .. race.Fields.Where(field => field.Label == "to confirm").Select(field => (field.Label, Named(field.Text))),
            ]);
            await tab.SubmitTwiceAsync(race.Action);
            await Poll.ForAsync(ReadAsync, mine => mine != theirs || race.LeavesNoTrace);
        }

        string Named(string text) => text.Replace("NAME", $"raced-{name}", StringComparison.Ordinal);

        async Task<string> ReadAsync() => (await Cli.Tests.Tool.RunAsync([.. Named(race.State).Split(' '), "--url", $"{server}"])).Out;
    }

    /// <param name="Setup">The commands that create the object.</param>
    /// <param name="Page">Its page.</param>
    /// <param name="Action">The dialog.</param>
    /// <param name="Interference">The second client's commands.</param>
    /// <param name="Difference">What the page must then say.</param>
    /// <param name="State">A command whose output the action changes.</param>
    private sealed record Race(string Setup, string Page, string Action, string Interference, string Difference, string State)
    {
        public (string Label, string Text)[] Fields { get; init; } = [];

        /// <summary>The first cell of the row whose dialog is meant, if it is not the first.</summary>
        public string? Row { get; init; }

        /// <summary>Other tests would see the object, so it needs a server of its own.</summary>
        public bool IsAlone { get; init; }

        public string Question { get; init; } = "";

        /// <summary>What the dialog was about is gone, so the person must choose again.</summary>
        public bool LosesDialog { get; init; }

        public bool LeavesNoTrace { get; init; }
    }
}
