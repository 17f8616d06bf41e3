using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Backups;
using StreamCoord.Cli.Commands;
using StreamCoord.Cli.Demo;
using StreamCoord.Cli.Http;
using StreamCoord.Cli.Output;
using StreamCoord.Problems;
using StreamCoord.Silo;
using StreamCoord.Silo.Securing;

namespace StreamCoord.Cli;

/// <summary>Defines the commands and global options, and maps errors to exit codes.</summary>
internal static class CommandLine
{
    private const string UrlVariable = "STREAMCOORD_URL";
    private const string UserVariable = "STREAMCOORD_USER";
    private const string KerberosVariable = "STREAMCOORD_KERBEROS";
    private const string AuthoritiesVariable = "STREAMCOORD_CACERT";

    private static readonly Option<Uri> Url = new("--url")
    {
        Description = $"The HTTP gateway of any silo. Default: {UrlVariable}, or http://127.0.0.1:8080.",
        Recursive = true,
        CustomParser = result => ParseUrl(result, result.Tokens[0].Value),
        DefaultValueFactory = result => ParseUrl(result, Environment.GetEnvironmentVariable(UrlVariable) ?? "127.0.0.1:8080")!,
    };

    private static readonly Option<string?> User = new("--user")
    {
        Description = $"Credentials as user:password. Default: {UserVariable}, which keeps them out of process lists.",
        Recursive = true,
    };

    private static readonly Option<bool> Kerberos = new("--kerberos")
    {
        Description = $"Log in with the ticket of kinit. Default: whether {KerberosVariable} is true.",
        Recursive = true,
    };

    private static readonly Option<string?> Authorities = new("--cacert")
    {
        Description = $"PEM file of the gateway's CA. Default: {AuthoritiesVariable}, or the system trust store.",
        Recursive = true,
        DefaultValueFactory = _ => Environment.GetEnvironmentVariable(AuthoritiesVariable),
    };

    private static readonly Option<string> Output = new Option<string>("--output", "-o")
    {
        Description = "Output format: text (like the Kafka and ZooKeeper tools) or json.",
        Recursive = true,
        DefaultValueFactory = _ => "text",
    }.AcceptOnlyFromAmong("text", "json");

    // Built once, because the options are static and each keeps a list of all commands that it was ever added to.
    private static readonly Lazy<RootCommand> Root = new(Build);

    /// <summary>Executes a command and returns its exit code.</summary>
    public delegate Task<int> CommandAction(Invocation invocation);

    /// <summary>The root of all commands.</summary>
    public static Command Commands => Root.Value;

    /// <summary>Runs a command line and returns one of <see cref="ExitCodes"/>.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> arguments, Terminal terminal, CancellationToken stop = default)
    {
        try
        {
            return await DispatchAsync(arguments, terminal, stop);
        }
        catch (OutputClosedException)
        {
            return ExitCodes.OutputClosed;
        }
        catch (IOException failure) when (arguments is not [StartCommand.Name, ..])
        {
            // Help and completion scripts are written outside a command's action.
            await terminal.Error.WriteLineAsync(failure.Message, CancellationToken.None);
            return ExitCodes.Refused;
        }
    }

    /// <summary>Ends an action that waits for more to print as soon as its reader exits, instead of at its next write.</summary>
    public static CommandAction WhileRead(CommandAction action) =>
        async call =>
        {
            CancellationToken closed = call.Terminal.WatchOutput?.Invoke() ?? CancellationToken.None;
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Stop, closed);
            try
            {
                return await action(call with { Stop = stop.Token });
            }
            catch (OperationCanceledException) when (closed.IsCancellationRequested)
            {
                return ExitCodes.OutputClosed;
            }
        };

    /// <summary>Creates a client for a silo with the credentials of the command line.</summary>
    public static GatewayClient Connect(ParseResult parsed, Uri? url = null)
    {
        bool hasUrl = parsed.GetResult(Url) is { Implicit: false } || Environment.GetEnvironmentVariable(UrlVariable) is not null;
        Uri? named = hasUrl ? parsed.GetValue(Url) : null;
        ToolProfile? profile = Profiles.Find(parsed, named);
        // Not a default value of the option, because --help prints those.
        string? user = parsed.GetValue(User) ?? Environment.GetEnvironmentVariable(UserVariable) ?? profile?.User;
        return new(url ?? named ?? profile?.Url ?? parsed.GetValue(Url)!, user, parsed.GetValue(Authorities) ?? profile?.Cacert)
        {
            UsesKerberos =
                parsed.GetValue(Kerberos)
                || (parsed.GetValue(User) is null && Environment.GetEnvironmentVariable(KerberosVariable) is "true" or "1"),
        };
    }

    /// <summary>Reads the URL of a gateway, or adds an error.</summary>
    public static Uri? ParseUrl(ArgumentResult result, string text)
    {
        // Accept host:port without a scheme. A single word is probably a mistake.
        string address =
            text.Contains(':', StringComparison.Ordinal) && !text.Contains("://", StringComparison.Ordinal) ? $"http://{text}" : text;
        if (Uri.TryCreate(address, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https")
        {
            // A password in the URL is never sent, and must not appear in messages.
            return url.UserInfo == "" ? url : new UriBuilder(url) { UserName = "", Password = "" }.Uri;
        }
        result.AddError($"'{text}' is not a valid gateway URL. Example: http://127.0.0.1:8080.");
        return null;
    }

    private static async Task<int> DispatchAsync(IReadOnlyList<string> arguments, Terminal terminal, CancellationToken stop)
    {
        if (arguments is [StartCommand.Name, ..])
        {
            return await StartCommand.RunAsync([.. arguments.Skip(1)], terminal);
        }
        // By default, the parser replaces an argument such as @alice or @1769860800 with the contents of a file of that name.
        ParseResult parsed = Root.Value.Parse(Habits.Translate([.. arguments]), new() { ResponseFileTokenReplacer = null });
        if (UsageErrors.Find(parsed) is { } problem)
        {
            await terminal.Error.WriteLineAsync(problem, CancellationToken.None);
            return ExitCodes.Usage;
        }
        int code = await parsed.InvokeAsync(
            new TerminalConfiguration(terminal)
            {
                Output = parsed.Errors.Count > 0 ? terminal.Error : terminal.Out,
                Error = terminal.Error,
                EnableDefaultExceptionHandler = false,
                // After Ctrl+C, the demonstration must stop its silo and delete its data.
                ProcessTerminationTimeout = TimeSpan.FromSeconds(parsed.CommandResult.Command.Name == DemoCommand.Name ? 60 : 2),
            },
            stop
        );
        return parsed.Errors.Count > 0 ? ExitCodes.Usage : code;
    }

    private static RootCommand Build()
    {
        var root = new RootCommand("Run StreamCoord, and manage its topics, records, groups, znodes, sessions and cluster.");
        root.Options.Add(Url);
        root.Options.Add(User);
        root.Options.Add(Kerberos);
        root.Options.Add(Authorities);
        root.Options.Add(Profiles.Option);
        root.Options.Add(Output);
        root.Subcommands.Add(StartCommand.Create());
        Add(
            root,
            new CommandGroup(null, "", [(DemoCommand.Create(), DemoCommand.RunAsync), (ConsoleCommand.Create(), ConsoleCommand.RunAsync)])
        );
        Add(root, TopicCommands.All());
        Add(
            root,
            new CommandGroup(
                null,
                "",
                [
                    (ProduceCommand.Create(), ProduceCommand.RunAsync),
                    (ConsumeCommand.Create(), WhileRead(ConsumeCommand.RunAsync)),
                    (GetCommand.Create(), GetCommand.RunAsync),
                    (UndoCommand.Create(), UndoCommand.RunAsync),
                    SearchCommands.Search(),
                ]
            )
        );
        Add(root, ApplyCommands.All());
        Add(root, GroupCommands.All());
        Add(root, ClientCommands.All());
        Add(root, SchemaCommands.All());
        Add(root, ZNodeCommands.All());
        Add(root, SessionCommands.All());
        Add(root, InspectionCommands.All());
        Add(root, ExplainCommands.All());
        Add(root, SecurityCommands.All());
        Add(root, ConnectCommand.All());
        Add(root, UserCommands.All());
        Add(root, RoleCommands.All());
        Add(root, TeamCommands.All());
        Add(root, AclCommands.All());
        Add(root, TokenCommands.All());
        Add(root, QueueCommands.All());
        Add(root, MirrorCommands.All());
        Add(root, TierCommands.All());
        Add(root, TableCommands.All());
        Add(root, StorageCommands.All());
        Add(root, QuotaCommands.All());
        Command cluster = Add(root, ClusterCommands.All());
        Add(cluster, BalanceCommands.All());
        Command backups = Add(root, RestoreCommands.All());
        backups.Options.Add(Stores.KeyFileOption);
        Add(backups, EncryptionCommands.All());
        Add(root, BenchCommands.All());
        Add(root, DebugCommands.All());
        root.Subcommands.Add(CompletionCommand.Create());
        Flags.ExplainNumbers(root);
        return root;
    }

    private static Command Add(Command root, CommandGroup group)
    {
        Command parent = root;
        if (group.Name is not null)
        {
            parent = new Command(group.Name, group.Description);
            root.Subcommands.Add(parent);
        }
        foreach ((Command command, CommandAction action) in group.Commands)
        {
            command.SetAction((parsed, stop) => RunAsync(parsed, action, stop));
            parent.Subcommands.Add(command);
        }
        return parent;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CommandAction action, CancellationToken stop)
    {
        Terminal terminal = ((TerminalConfiguration)parsed.InvocationConfiguration).Terminal;
        try
        {
            using GatewayClient gateway = Connect(parsed);
            return await action(new Invocation(parsed, gateway, terminal, parsed.GetValue(Output) == "json", stop));
        }
        catch (CliException exception)
        {
            terminal.Error.WriteLine(string.Join('\n', exception.Message.Split('\n').Select(ForeignText.OneLine)));
            return exception.ExitCode;
        }
        catch (StartRefusedException wrongOption)
        {
            terminal.Error.WriteLine(wrongOption.Message);
            return ExitCodes.Usage;
        }
        catch (DecoderFallbackException)
        {
            terminal.Error.WriteLine("The input is not UTF-8 text. Save it as UTF-8.");
            return ExitCodes.Usage;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCodes.Interrupted;
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException or UnauthorizedAccessException)
        {
            terminal.Error.WriteLine(CauseOf(exception).Message);
            return CauseOf(exception) is CliException refusal ? refusal.ExitCode : ExitCodes.Refused;
        }
    }

    // An exception thrown while sending a request body arrives wrapped.
    private static Exception CauseOf(Exception exception) =>
        exception.InnerException is { } inner and (CliException or IOException) ? CauseOf(inner) : exception;

    private sealed class TerminalConfiguration(Terminal terminal) : InvocationConfiguration
    {
        public Terminal Terminal => terminal;
    }
}
