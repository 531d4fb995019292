using System.Runtime.InteropServices;

namespace AkkaKv.Arguments;

/// <summary>Makes the console of Windows take UTF-8 and escape sequences until it is disposed. The shell shares that console.</summary>
public sealed partial class WindowsConsole : IDisposable
{
    private const uint Utf8 = 65001;
    private const uint TakesEscapes = 0x4;
    private const int StandardOutput = -11;
    private const int StandardError = -12;

    private readonly uint _codePage = GetConsoleOutputCP();
    private readonly nint _screen = GetStdHandle(Console.IsOutputRedirected ? StandardError : StandardOutput);
    private readonly uint? _mode;

    private WindowsConsole()
    {
        _ = SetConsoleOutputCP(Utf8);
        if (GetConsoleMode(_screen, out uint mode) && SetConsoleMode(_screen, mode | TakesEscapes))
            _mode = mode;
    }

    /// <summary>Call it before the first output, because <see cref="Console"/> reads the code page once.</summary>
    /// <returns>Null on other systems.</returns>
    public static WindowsConsole? Prepare() => OperatingSystem.IsWindows() ? new WindowsConsole() : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        _ = SetConsoleOutputCP(_codePage);
        if (_mode is { } mode)
            _ = SetConsoleMode(_screen, mode);
    }

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial uint GetConsoleOutputCP();

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetConsoleOutputCP(uint codePage);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool GetConsoleMode(nint screen, out uint mode);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetConsoleMode(nint screen, uint mode);
}
