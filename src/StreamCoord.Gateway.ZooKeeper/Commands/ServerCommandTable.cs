using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Text;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Commands;

/// <summary>The supported and unsupported ZooKeeper AdminServer commands and four-letter words. Thread-safe.</summary>
internal sealed class ServerCommandTable(IEnumerable<IServerCommand> commands, ZooKeeperGatewayOptions options, ICoordination coordination)
    : IServerCommands
{
    // Health checks look for this text.
    private const string NotServing = "This ZooKeeper instance is not currently serving requests";

    private readonly FrozenDictionary<string, IServerCommand> _supported = commands
        .SelectMany(command => command.Names.Select(name => KeyValuePair.Create(name, command)))
        .ToFrozenDictionary();

    private readonly FrozenDictionary<string, RefusedCommand> _refused = RefusedCommand
        .All.SelectMany(command => command.Names.Select(name => KeyValuePair.Create(name, command)))
        .ToFrozenDictionary();

    /// <summary>ZooKeeper's four-letter words that have no equivalent here.</summary>
    public static IReadOnlyList<string> RefusedWords { get; } = ["gtmk", "hash", "stmk"];

    /// <summary>The supported four-letter words, sorted.</summary>
    public IEnumerable<string> Words =>
        Supported.OfType<IFourLetterCommand>().Select(command => command.Word).Order(StringComparer.Ordinal);

    /// <summary>The supported commands, sorted by name.</summary>
    public IEnumerable<IServerCommand> Supported =>
        _supported.Values.Distinct().OrderBy(command => command.Names[0], StringComparer.Ordinal);

    /// <inheritdoc/>
    public IReadOnlyList<string> Names => [.. Supported.Select(command => command.Names[0])];

    /// <inheritdoc/>
    public IReadOnlyList<string> ChangingNames =>
        [.. Supported.Where(command => command.ChangesServer).SelectMany(command => command.Names)];

    /// <inheritdoc/>
    public async Task<ServerCommandReply> RunAsync(string name)
    {
        if (_supported.TryGetValue(name, out IServerCommand? command))
        {
            return CanRun(command)
                ? new ServerCommandReply(command.Names[0], IsKnown: true, await command.AsJsonAsync(), Error: null)
                : new ServerCommandReply(command.Names[0], IsKnown: true, [], NotServing);
        }
        return _refused.TryGetValue(name, out RefusedCommand? refused)
            ? new ServerCommandReply(refused.Names[0], IsKnown: true, [], refused.Reason)
            : new ServerCommandReply(name, IsKnown: false, [], $"Unknown command: {name}");
    }

    /// <summary>
    /// Returns the response if a connection's first four bytes are a known word, or null if they start a protocol message.
    /// </summary>
    /// <param name="firstBytes">The bytes, read as a big-endian length prefix.</param>
    public Task<string>? TryRunWord(int firstBytes)
    {
        Span<byte> bytes = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, firstBytes);
        string text = Encoding.Latin1.GetString(bytes);
        if (_supported.GetValueOrDefault(text) is not IFourLetterCommand command || command.Word != text)
        {
            return RefusedWords.Contains(text) ? Task.FromResult($"{text} is not executed. {_refused[text].Reason}\n") : null;
        }
        if (!options.FourLetterWords.Contains(text) && !options.FourLetterWords.Contains(ZooKeeperGatewayOptions.AnyWord))
        {
            return Task.FromResult($"{text} is not executed because it is not in the whitelist.\n");
        }
        return CanRun(command) ? command.AsTextAsync() : Task.FromResult(command is IsReadOnlyCommand ? "null" : $"{NotServing}\n");
    }

    private bool CanRun(IServerCommand command) => coordination.IsServing || command is RuokCommand or EnvironmentCommand;
}
